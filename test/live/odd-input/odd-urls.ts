/**
 * Mistyped and unusual URLs. A member may dial any of them, so each names a loopback address or a
 * spelling of localhost, and a port that is invalid or belongs to the test. None lacks a port, or has
 * port 0, since a client would then dial its default port.
 */
import type { SeededRandom } from '../../sim/seeded-random.ts';
import { utf8 } from './odd-values.ts';

const HOSTS = [
  ['localhost', 'LOCALHOST', '127.1', '2130706433', '0x7f.0.0.1', '[::ffff:127.0.0.1]'],
  [
    'localhost\u200b',
    '\u200b127.0.0.1',
    'local\u00adhost',
    '\ufefflocalhost',
    'ｌｏｃａｌｈｏｓｔ',
  ],
  ['127。0。0。1', '%6cocalhost', '[::ffff:7f00:1%25lo]', '[127.0.0.1]', '[::1'],
]
  .flat()
  .map(utf8);
const SCHEMES = ['https://', 'HTTP://', 'htp://', 'http:/', 'http//', '://', ' http://', ''];
const USERS = ['user:secret@', 'user:%zz@', '%@', '@', utf8('名:🔑@'), 'caf\xe9@'];
const ENDS = ['/', '/raft', '?a=b', '#a', ' ', '\n', '/%', '/\0', '\xff', utf8('/配置')];

export class OddUrls {
  readonly #ports: readonly number[];
  readonly #directory: string;

  /** `ports` and `directory`, for unix sockets, belong to the test. */
  constructor(ports: readonly number[], directory: string) {
    this.#ports = ports;
    this.#directory = directory;
  }

  valid(random: SeededRandom): string {
    return `http://127.0.0.1:${random.pick(this.#ports)}`;
  }

  /** `host:port`, with a mistake in one of the two. */
  authority(random: SeededRandom): string {
    const port = random.pick(this.#ports);
    if (random.chance(500)) return `${random.pick(HOSTS)}:${port}`;
    // Cut to 16 or 32 bits, each of these is still the test's own port.
    const tooLarge = [2 ** 16 + port, 2 ** 32 + port];
    const odd = random.chance(600) ? tooLarge : [`000${port}`, `${port}x`, `${port}:${port}`];
    return `127.0.0.1:${random.pick<number | string>(odd)}`;
  }

  odd(random: SeededRandom): string {
    const address = `127.0.0.1:${random.pick(this.#ports)}`;
    const names = ['missing', '', 'a'.repeat(200), 'a\0b', '%zz', utf8('配置')];
    return random.pick([
      () => `http://${this.authority(random)}`,
      () => `http://${this.authority(random)}`,
      () => `https://${this.authority(random)}`,
      () => random.pick(SCHEMES) + address,
      () => `http://${random.pick(USERS)}${address}`,
      () => `http://${address}${random.pick(ENDS)}`,
      () => `${random.pick(['unix', 'unixs'])}://${this.#directory}/${random.pick(names)}`,
    ])();
  }

  list(random: SeededRandom): string[] {
    return Array.from({ length: random.pick([0, 1, 1, 1, 2, 3, 40]) }, () => this.odd(random));
  }
}
