import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  AuthenticateRequest,
  AuthUserAddRequest,
  CompareTarget,
  InternalAuthenticateRequest,
  PutRequest,
  RangeRequest,
  TxnRequest,
} from '../../../../src/pb/index.ts';
import {
  MESSAGE_TEXT_CHARACTERS_MAX,
  messageText,
} from '../../../../src/pb/runtime/message-text.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

describe('messageText', () => {
  it("prints the fields that are set, in Go's text format", () => {
    const key = Uint8Array.of(1, 255, 0x6b, 10, 34, 92);
    const request = RangeRequest.create({ key, rangeEnd: bytes('z'), limit: 7, keysOnly: true });
    const expected = 'key:"\\001\\377k\\n\\"\\\\" range_end:"z" limit:7 keys_only:true ';
    assert.equal(messageText(RangeRequest, request), expected);
  });

  it('RECORDS-I1: redacts values, passwords and tokens', () => {
    const secret = 'hunter2';
    const value = bytes(secret);
    const put = PutRequest.create({ key: bytes('k'), value });
    const inner = TxnRequest.create({ success: [{ requestPut: put } as never] });
    const texts = [
      messageText(PutRequest, put),
      messageText(
        TxnRequest,
        TxnRequest.create({
          compare: [{ target: CompareTarget.VALUE, key: bytes('k'), value } as never],
          failure: [{ requestTxn: inner } as never],
        }),
      ),
      messageText(AuthenticateRequest, { name: 'ann', password: secret }),
      messageText(AuthUserAddRequest, AuthUserAddRequest.create({ name: 'a', password: secret })),
      messageText(InternalAuthenticateRequest, {
        name: 'ann',
        password: secret,
        simpleToken: secret,
      }),
    ];
    assert.deepEqual(texts, [
      'key:"k" value_size:7 ',
      'compare:<target:VALUE key:"k" value_size:7 > ' +
        'failure:<request_txn:<success:<request_put:<key:"k" value_size:7 > > > > ',
      'name:"ann" ',
      'name:"a" ',
      'name:"ann" ',
    ]);
  });

  it('truncates long output at MESSAGE_TEXT_CHARACTERS_MAX', () => {
    const put = { requestPut: PutRequest.create({ key: new Uint8Array(1_000_000) }) } as never;
    const text = messageText(TxnRequest, TxnRequest.create({ success: [put, put, put] }));
    assert.equal(text.length, MESSAGE_TEXT_CHARACTERS_MAX + 3);
    assert.ok(text.endsWith('...'));
  });
});
