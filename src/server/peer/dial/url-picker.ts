/** Picks one of a peer's URLs, and keeps using it until it fails. */
import { assert, defined } from '../../../base/assert.ts';
import { ConfigError } from '../../../member/config/errors.ts';
import { type MemberUrl, parseMemberUrl } from '../../../member/config/member-url.ts';

export class UrlPicker {
  #urls: readonly MemberUrl[];
  #picked = 0;

  constructor(urls: readonly MemberUrl[]) {
    assert(urls.length > 0, 'a peer must have a URL');
    this.#urls = urls;
  }

  pick(): MemberUrl {
    return defined(this.#urls[this.#picked], 'the picked URL must exist');
  }

  /**
   * Advances past a URL that has failed. A second failure of the same URL does not skip the next.
   */
  unreachable(url: MemberUrl): void {
    if (url === this.pick()) this.#picked = (this.#picked + 1) % this.#urls.length;
  }

  update(urls: readonly MemberUrl[]): void {
    assert(urls.length > 0, 'a peer must have a URL');
    this.#urls = urls;
    this.#picked = 0;
  }
}

/** The valid URLs, sorted as strings, which is the order in which they are tried. */
export function parsePeerUrls(urls: readonly string[]): readonly MemberUrl[] {
  return urls.toSorted().flatMap((url) => {
    try {
      return [parseMemberUrl(url)];
    } catch (error) {
      if (error instanceof ConfigError) return [];
      throw error;
    }
  });
}
