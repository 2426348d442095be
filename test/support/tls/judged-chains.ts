/**
 * Chains of certificates, good and bad. What Go says of each is in `go-verdicts.ts`.
 */
import 'reflect-metadata';
import { Extension, type JsonGeneralName } from '@peculiar/x509';
import {
  ca,
  constraint,
  der,
  dns,
  EC,
  ip,
  keyId,
  keyUsage,
  type Made,
  type MakeOptions,
  authority as makeAuthority,
  make as makeCertificate,
  names,
  P384,
  PSS,
  RSA,
  RSA_SHA1,
  signerId,
  signerSerial,
  usedBy,
} from './chain-maker.ts';

export interface JudgedChain {
  /** What is shown in the handshake, the certificate of that side first. */
  readonly shown: readonly Made[];
  readonly trusted: readonly Made[];
  /** The host that is dialled: the certificate is a server's. Without it, a client's. */
  readonly host?: string;
}

type Chains = Readonly<Record<string, JudgedChain>>;

const URI = 0x86;
const EMAIL = 0x81;
const DNS = 0x82;
const IP = 0x87;
const DIRECTORY = 0xa4;
const UNKNOWN = new Extension('1.2.3.4', true, der(0x05, Buffer.alloc(0)));

/** The algorithm of the table that is being made, and the CAs that its parts share. */
let algorithm: Made['algorithm'];
let root: Made;
let issuing: Made;
let other: Made;

const make = (subject: string, options: MakeOptions = {}): Promise<Made> =>
  makeCertificate(subject, { algorithm, ...options });
const authority = (subject: string, options: MakeOptions = {}): Promise<Made> =>
  makeAuthority(subject, { algorithm, ...options });

/** A certificate of a client. */
const leaf = (by: Made, ...extensions: readonly Extension[]): Promise<Made> =>
  make('leaf', { by, extensions });

async function trust(): Promise<Chains> {
  const below = await leaf(issuing);
  const self = await make('self');
  // Two that sign one another, and are below nobody.
  const turning = await authority('one');
  const second = await authority('two', { by: turning });
  const first = await authority('one', { by: second, keys: turning.keys });
  return {
    'signed by a root': { shown: [await leaf(root)], trusted: [root] },
    'only the issuing authority is trusted': { shown: [below], trusted: [issuing] },
    'the issuing authority is shown': { shown: [below, issuing], trusted: [root] },
    'the issuing authority is missing': { shown: [below], trusted: [root] },
    'shown in disorder, with others': { shown: [below, other, root, issuing], trusted: [root] },
    'the trusted one is shown as well': { shown: [below, issuing, root], trusted: [issuing] },
    'of another authority': { shown: [await leaf(other)], trusted: [root] },
    'its root is shown, but not trusted': { shown: [below, issuing, root], trusted: [other] },
    'trusted by itself': { shown: [self], trusted: [self] },
    'trusted by itself, its issuer not': { shown: [below], trusted: [other, below] },
    'signed by itself': { shown: [self], trusted: [root] },
    'authorities that sign one another': {
      shown: [await leaf(second), second, first],
      trusted: [root],
    },
  };
}

async function renewal(): Promise<Chains> {
  const old = await authority('ca', { extensions: [keyUsage('keyCertSign')] });
  const renewed = await authority('ca', { keys: old.keys });
  const replaced = await authority('ca');
  const namesSerial = await leaf(old, signerSerial(old));
  const identified = await authority('ca', { extensions: [await keyId(replaced)] });
  const crossed = await authority('root', { by: other, keys: root.keys });
  const many: Made[] = [];
  while (many.length < 101) many.push(await authority('ca', { keys: other.keys }));
  const [oldIssuing, newIssuing] = [await authority('issuing', { by: root }), issuing];
  return {
    'a renewed authority, the old serial named': { shown: [namesSerial], trusted: [renewed] },
    'old and new of one name, signed by the old': {
      shown: [await leaf(old)],
      trusted: [replaced, old],
    },
    'old and new of one name, signed by the new': {
      shown: [await leaf(replaced)],
      trusted: [old, replaced],
    },
    'the old issuing authority is trusted, the new one shown': {
      shown: [await leaf(newIssuing), newIssuing],
      trusted: [oldIssuing, root],
    },
    'old and new issuing authority are shown': {
      shown: [await leaf(newIssuing), oldIssuing, newIssuing],
      trusted: [root],
    },
    'one name, another key': { shown: [await leaf(replaced)], trusted: [old] },
    'one name, another key, but its identifier': {
      shown: [await leaf(replaced, await signerId(replaced))],
      trusted: [identified],
    },
    'the identifier of another key': {
      shown: [await leaf(old, await signerId(replaced))],
      trusted: [old],
    },
    'a root that a trusted one has signed': {
      shown: [await leaf(root), crossed],
      trusted: [other],
    },
    'too many authorities of one name': { shown: [await leaf(old)], trusted: [...many, old] },
  };
}

async function times(): Promise<Chains> {
  const past: MakeOptions = { hours: [-2, -1] };
  const pastRoot = await authority('root', { ...past, keys: root.keys });
  const pastIssuing = await authority('issuing', { ...past, by: root });
  return {
    expired: { shown: [await make('leaf', { ...past, by: root })], trusted: [root] },
    'not yet valid': { shown: [await make('leaf', { hours: [1, 2], by: root })], trusted: [root] },
    'below an expired root': { shown: [await leaf(root)], trusted: [pastRoot] },
    'below an expired root, and its renewed one': {
      shown: [await leaf(root)],
      trusted: [pastRoot, root],
    },
    'below an expired authority': {
      shown: [await leaf(pastIssuing), pastIssuing],
      trusted: [root],
    },
  };
}

async function usages(): Promise<Chains> {
  const forServers = await authority('ca', { extensions: [usedBy('server')] });
  const between = await authority('between', { by: root, extensions: [usedBy('server')] });
  const only = (...extensions: readonly Extension[]): Promise<JudgedChain> =>
    leaf(root, ...extensions).then((one) => ({ shown: [one], trusted: [root] }));
  return {
    'a key without digitalSignature': await only(
      keyUsage('keyEncipherment', 'dataEncipherment'),
      usedBy('server', 'client'),
    ),
    'for servers only': await only(usedBy('server')),
    'for any use': await only(usedBy('any')),
    'below a root for servers only': { shown: [await leaf(forServers)], trusted: [forServers] },
    'below an authority for servers only': {
      shown: [await leaf(between), between],
      trusted: [root],
    },
    'an extension that nobody knows': await only(UNKNOWN),
  };
}

async function authorities(): Promise<Chains> {
  /** Below an authority with these extensions, which a trusted root has signed. */
  const below = async (...extensions: readonly Extension[]): Promise<JudgedChain> => {
    const between = await make('between', { by: root, extensions });
    return { shown: [await leaf(between), between], trusted: [root] };
  };
  const short = await make('short', { extensions: [ca(0)] });
  const under = await authority('under', { by: short });
  const exact = await make('exact', { by: root, extensions: [ca(0)] });
  const noSigner = await authority('ca', { extensions: [keyUsage('digitalSignature')] });
  const policy = new Extension('2.5.29.36', true, der(0x30, der(0x80, Buffer.from([0]))));
  return {
    'signed by one that is no authority': await below(ca(undefined, false)),
    'signed by one that does not say what it is': await below(),
    'signed by a key for other things': await below(ca(), keyUsage('digitalSignature')),
    'below a root whose key is for other things': {
      shown: [await leaf(noSigner)],
      trusted: [noSigner],
    },
    'below an authority with an unknown extension': await below(ca(), UNKNOWN),
    'a longer way than the root allows': { shown: [await leaf(under), under], trusted: [short] },
    'as long a way as is allowed': { shown: [await leaf(exact), exact], trusted: [root] },
    'below one that wants policies': await below(ca(), policy),
  };
}

async function nameRules(): Promise<Chains> {
  const below = async (
    rule: Extension,
    ...all: readonly JsonGeneralName[]
  ): Promise<JudgedChain> => {
    const limited = await authority('limited', { extensions: [rule] });
    return { shown: [await leaf(limited, names(...all))], trusted: [limited] };
  };
  const example = constraint('permitted', DNS, 'example.com');
  const noInner = constraint('excluded', DNS, 'inner.example.com');
  const tens = constraint('permitted', IP, [10, 0, 0, 0, 255, 0, 0, 0]);
  const uri = (value: string) => ({ type: 'url', value }) as const;
  const email = (value: string) => ({ type: 'email', value }) as const;
  const hosts = constraint('permitted', URI, '.example.com');
  const mail = constraint('excluded', EMAIL, 'example.com');
  return {
    'a permitted name': await below(example, dns('A.example.com')),
    'a name that is not permitted': await below(
      example,
      dns('a.example.com'),
      dns('b-example.com'),
    ),
    'an excluded name': await below(noInner, dns('a.inner.example.com')),
    'a pattern that reaches an excluded name': await below(noInner, dns('*.example.com')),
    'a permitted address': await below(tens, ip('10.1.2.3'), dns('any.example')),
    'an address that is not permitted': await below(tens, ip('11.1.2.3')),
    'an excluded address of IPv6': await below(
      constraint('excluded', IP, [
        0xfd,
        ...Array<number>(15).fill(0),
        0xff,
        ...Array<number>(15).fill(0),
      ]),
      ip('fd00::1'),
    ),
    'a permitted URI': await below(hosts, uri('spiffe://a.example.com/member')),
    'a URI that is not permitted': await below(hosts, uri('spiffe://example.com/member')),
    'an excluded mailbox': await below(mail, email('root@example.com')),
    'a constraint of a kind that nobody checks': await below(
      constraint('permitted', DIRECTORY, der(0x30, Buffer.alloc(0)).toString('latin1')),
      dns('a.example.com'),
    ),
  };
}

async function algorithms(): Promise<Chains> {
  const chains: [string, JudgedChain][] = [];
  for (const [name, signs] of Object.entries({ RSA, 'RSA with SHA-1': RSA_SHA1, PSS, P384 })) {
    const signer = await authority('ca', { algorithm: signs });
    const one = await make('leaf', { by: signer, algorithm: signs === P384 ? EC : RSA });
    chains.push([`signed with ${name}`, { shown: [one], trusted: [signer] }]);
  }
  return Object.fromEntries(chains);
}

async function servers(): Promise<Chains> {
  const host = 'localhost';
  const local = names(dns(host), ip('127.0.0.1'));
  const shown = async (by: Made, ...extensions: readonly Extension[]): Promise<readonly Made[]> => [
    await make(host, { by, extensions }),
  ];
  const trusted = [root];
  const old = await make(host, { by: root, hours: [-2, -1], extensions: [names(dns('a'))] });
  return {
    'server, for its name': { shown: await shown(root, local), trusted, host },
    'server, for its address': { shown: await shown(root, local), trusted, host: '127.0.0.1' },
    'server, a key without digitalSignature': {
      shown: await shown(issuing, local, keyUsage('keyEncipherment', 'dataEncipherment')),
      trusted: [issuing],
      host,
    },
    'server, for clients only': {
      shown: await shown(root, local, usedBy('client')),
      trusted,
      host,
    },
    'server, of another authority': { shown: await shown(other, local), trusted, host },
    'server, of another authority and name': {
      shown: await shown(other, names(dns('a.example'))),
      trusted,
      host,
    },
    'server, expired and of another name': { shown: [old], trusted, host },
    'server, named by its subject alone': { shown: await shown(root), trusted, host },
    'server, without its address': {
      shown: await shown(root, names(dns(host))),
      trusted,
      host: '127.0.0.1',
    },
  };
}

/** The whole table with keys of one kind. Calls must not overlap. */
export async function judgedChains(keys: Made['algorithm']): Promise<Chains> {
  algorithm = keys;
  root = await authority('root');
  issuing = await authority('issuing', { by: root });
  other = await authority('other');
  return {
    ...(await trust()),
    ...(await renewal()),
    ...(await times()),
    ...(await usages()),
    ...(await authorities()),
    ...(await nameRules()),
    ...(await algorithms()),
    ...(await servers()),
  };
}
