import { call } from '../api/calls.ts';
import { type Load, useLoad } from '../api/use-load.ts';
import type { Answered } from '../api/wire.ts';
import type { Bytes } from '../bytes/text.ts';

const TYPING_MS = 120;

/** The names below a prefix that contain a text, asked for when typing pauses. */
export function useSearch(prefix: Bytes, text: Bytes, limit: number): Load<Answered<'Search'>> {
  return useLoad(
    async (stop) => {
      if (text === '') return { hits: [], more: false };
      await new Promise((resolve) => setTimeout(resolve, TYPING_MS));
      return call('Search', { prefix, text, limit }, stop);
    },
    [prefix, text],
  );
}
