import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  CONSTRAINT_COMPARISONS_MAX,
  forbiddenName,
  nameConstraints,
} from '../../../../../src/server/net/tls/name-constraints.ts';
import { constraint, der } from '../../../../support/tls/chain-maker.ts';

const NO_NAMES = { encoded: '', dnsNames: [], emails: [], uris: [], addresses: [] };
const read = (extension: ReturnType<typeof constraint>): ReturnType<typeof nameConstraints> =>
  nameConstraints(Buffer.from(extension.value));

describe('nameConstraints', () => {
  it('a malformed or empty extension -> TLS_DER', () => {
    const bad = [
      constraint('permitted', 0x87, [10, 0, 0, 0]),
      constraint('permitted', 0x87, [10, 0, 0, 0, 255, 0, 255, 0]),
      constraint('permitted', 0x82, 'a b'),
      constraint('excluded', 0x82, 'example.com.'),
      constraint('excluded', 0x82),
    ];
    for (const extension of bad) assert.throws(() => read(extension), { code: 'TLS_DER' });
    const unknownTag = der(0x30, der(0xa2, der(0x30, der(0x82, Buffer.from('a')))));
    assert.throws(() => nameConstraints(unknownTag), { code: 'TLS_DER' });
  });
});

describe('forbiddenName', () => {
  it('names that cannot be matched against constraints -> forbidden', () => {
    const rules = read(constraint('permitted', 0x82, 'example.com'));
    assert.ok(rules !== undefined);
    const cases = [
      [{ uris: ['urn:member'] }, /^URI with empty host/],
      [{ uris: ['https://10.0.0.1:2379/'] }, /^URI with IP/],
      [{ uris: ['https://[::1]:2379/'] }, /^URI with IP/],
      [{ emails: ['nobody'] }, /^cannot parse rfc822Name/],
      [{ dnsNames: ['a.example.com.'] }, /^x509: cannot parse dnsName/],
    ] as const;
    for (const [names, text] of cases) {
      assert.match(forbiddenName({ ...NO_NAMES, ...names }, rules) ?? '', text);
    }
    assert.equal(forbiddenName({ ...NO_NAMES, uris: ['https://a.example:1/'] }, rules), undefined);
  });

  it('an email constraint matches one exact mailbox or a whole domain', () => {
    const rules = read(constraint('permitted', 0x81, 'root@example.com', 'mail.example.com'));
    assert.ok(rules !== undefined);
    const isAllowed = (mailbox: string): boolean =>
      forbiddenName({ ...NO_NAMES, emails: [mailbox] }, rules) === undefined;
    const mailboxes = [
      'root@EXAMPLE.com',
      'Root@example.com',
      'any@mail.example.com',
      'a@example.com',
    ];
    assert.deepEqual(mailboxes.map(isAllowed), [true, false, true, false]);
  });

  it('more than CONSTRAINT_COMPARISONS_MAX comparisons -> forbidden', () => {
    const rule = { kind: 'DNS name', text: 'example.com' } as const;
    const permitted = Array.from({ length: 501 }, () => rule);
    const dnsNames = Array.from({ length: CONSTRAINT_COMPARISONS_MAX / 500 }, () => 'example.com');
    const rules = { permitted, excluded: [], hasUnknown: false };
    assert.match(forbiddenName({ ...NO_NAMES, dnsNames }, rules) ?? '', /^too many/);
    assert.equal(
      forbiddenName({ ...NO_NAMES, dnsNames }, { ...rules, permitted: permitted.slice(1) }),
      undefined,
    );
  });
});
