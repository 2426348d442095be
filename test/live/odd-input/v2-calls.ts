/** Calls of the v2 API, at members and through the v2 proxy. */
import { anyMember, type CallKind } from './call-kind.ts';
import { type Draw, FIXTURES, isOdd, rarely, spareId } from './draw.ts';
import type { Header } from './exchange.ts';
import { type Content, httpRequest } from './odd-http.ts';
import { oddJson } from './odd-json.ts';
import { oddInteger, oddText, percentEncoded } from './odd-values.ts';

export const V2_ROOT: Header = ['authorization', `Basic ${btoa(`root:${FIXTURES.password}`)}`];

const FLAGS = ['recursive', 'sorted', 'dir', 'quorum', 'stream', 'noValueOnSuccess', 'prevExist'];
const PARAMETERS: Readonly<Record<string, readonly string[]>> = {
  ...Object.fromEntries([...FLAGS, 'refresh'].map((name) => [name, ['true', 'false']])),
  value: ['a', 'b'],
  prevValue: ['a'],
  ttl: ['0', '1', '60'],
  prevIndex: ['0', '5'],
  waitIndex: ['1', '5'],
};

type Generate = (draw: Draw) => Omit<Content, 'method'>;

const ROUTES: Readonly<Record<string, Generate>> = {
  'GET /v2/keys': keys,
  'GET /v2/keys?wait': (draw) => ({ target: `${keys(draw).target}&wait=true`, mayWait: true }),
  'HEAD /v2/keys': keys,
  'PUT /v2/keys': keysWithForm,
  'POST /v2/keys': keysWithForm,
  'DELETE /v2/keys': keys,
  'GET /v2/machines': () => ({ target: '/v2/machines' }),
  'GET /v2/stats': (draw) => ({ target: `/v2/stats/${segment(draw, 'self', 'leader', 'store')}` }),
  'GET /v2/members': (draw) => ({ target: `/v2/members/${segment(draw, '', 'leader')}` }),
  'POST /v2/members': (draw) => ({ target: '/v2/members', ...peerUrls(draw) }),
  'PUT /v2/members': (draw) => ({ ...member(draw), ...peerUrls(draw) }),
  'DELETE /v2/members': member,
  'GET /v2/auth/enable': () => ({ target: '/v2/auth/enable' }),
  'PUT /v2/auth/enable': () => ({ target: '/v2/auth/enable' }),
  'DELETE /v2/auth/enable': () => ({ target: '/v2/auth/enable' }),
  'GET /v2/auth/users': (draw) => ({ target: `/v2/auth/users/${segment(draw, '', 'u')}` }),
  'PUT /v2/auth/users': (draw) =>
    account(draw, 'user', [{ password: 'p' }, { password: 'p', roles: ['r'] }], ['r']),
  'DELETE /v2/auth/users': (draw) => ({ target: `/v2/auth/users/${segment(draw, 'u')}` }),
  'GET /v2/auth/roles': (draw) => ({ target: `/v2/auth/roles/${segment(draw, '', 'r')}` }),
  'PUT /v2/auth/roles': (draw) => {
    const permissions = { kv: { read: [text(draw, '/*')], write: [text(draw, '/a', '/a\\*')] } };
    return account(draw, 'role', [{}, { permissions }], permissions);
  },
  'DELETE /v2/auth/roles': (draw) => ({ target: `/v2/auth/roles/${segment(draw, 'r')}` }),
};

export function v2Calls(hasAuth: boolean): CallKind[] {
  // With auth, only a v3 root may change the membership. The operator keeps v2 auth as it is.
  const rejections: readonly [RegExp, RegExp][] = hasAuth
    ? [
        [/^(?!GET).*members/, /Internal Server Error/],
        [/^PUT.*enable/, /already enabled/],
      ]
    : [[/^DELETE.*enable/, /already disabled/]];
  return Object.entries(ROUTES).flatMap(([subject, generate]) => {
    const [method = ''] = subject.split(' ');
    // The keys have more parameters than all other routes together.
    const vias = subject.includes('/keys') ? ['v2', 'v2', 'v2', 'v2 proxy'] : ['v2', 'v2 proxy'];
    return vias.map(
      (via): CallKind => ({
        subject,
        via,
        share: via === 'v2' ? 1000 : 300,
        rejection: rejections.find(([route]) => route.test(subject))?.[1],
        // A mistake in the method can turn a read into a change.
        isDisruptive: /members|enable/.test(subject),
        generate: (draw, all) => {
          const { headers = [], ...content } = generate(draw);
          const login = draw.random.chance(900) ? [V2_ROOT] : [];
          const to = via === 'v2' ? anyMember(draw, all).client : all.v2Proxy;
          return httpRequest(draw, to, { method, headers: [...headers, ...login], ...content });
        },
      }),
    );
  });
}

function text(draw: Draw, ...plausible: string[]): string {
  return isOdd(draw) ? oddText(draw.random) : draw.random.pick(plausible);
}

function segment(draw: Draw, ...plausible: string[]): string {
  return percentEncoded(text(draw, ...plausible));
}

function form(draw: Draw): string {
  const { random } = draw;
  const pairs = random
    .shuffle(Object.entries(PARAMETERS))
    .slice(0, random.below(draw.oddness > 0 ? 4 : 2));
  return pairs
    .map(([name, values]) => {
      const isNumber = /^\d/.test(values[0] ?? '') && isOdd(draw);
      const value = isNumber ? String(oddInteger(random)) : text(draw, ...values);
      return `${name}=${isOdd(rarely(draw)) ? value : percentEncoded(value)}`;
    })
    .join('&');
}

function keys(draw: Draw): Omit<Content, 'method'> {
  const directories = Array.from({ length: draw.random.pick([0, 1, 1, 1, 2]) }, () =>
    segment(rarely(draw), 'd'),
  );
  const path = [...directories, segment(draw, 'a', 'a', '_hidden', '')].join('/');
  const query = form(draw);
  // A raw line end would end the request's head.
  return { target: `/v2/keys/${path}?${query}`, mayWait: /[\r\n]/.test(query) };
}

function keysWithForm(draw: Draw): Omit<Content, 'method'> {
  const headers: Header[] = [['content-type', 'application/x-www-form-urlencoded']];
  return { ...keys(draw), headers, body: `value=${segment(draw, 'a')}&${form(draw)}` };
}

function json(draw: Draw, value: unknown): Pick<Content, 'headers' | 'body'> {
  return { headers: [['content-type', 'application/json']], body: oddJson(draw, value) };
}

function member(draw: Draw): Pick<Content, 'target'> {
  return { target: `/v2/members/${segment(rarely(draw), spareId(draw).toString(16))}` };
}

function peerUrls(draw: Draw): Pick<Content, 'headers' | 'body'> {
  const { random, scene } = draw;
  const peerURLs = isOdd(draw) ? scene.urls.list(random) : [scene.urls.valid(random)];
  return json(rarely(draw), { peerURLs });
}

/** Creates a user or role with one of `creations`, or grants or revokes `rights`. */
function account(
  draw: Draw,
  kind: 'user' | 'role',
  creations: readonly object[],
  rights: object,
): Omit<Content, 'method'> {
  const name = text(rarely(draw), kind.charAt(0));
  const change = draw.random.pick([...creations, { grant: rights }, { revoke: rights }]);
  const target = `/v2/auth/${kind}s/${percentEncoded(name)}`;
  return { target, ...json(draw, { [kind]: name, ...change }) };
}
