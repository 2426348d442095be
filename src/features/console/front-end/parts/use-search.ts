import { call } from '../api/calls.ts';
import { type Load, useLoad } from '../api/use-load.ts';
import type { Answered } from '../api/wire.ts';
import type { Bytes } from '../bytes/text.ts';

const TYPING_MS = 60;

/** The keys under a prefix that contain a text. The request is sent when typing pauses. */
export function useSearch(prefix: Bytes, text: Bytes, limit: number): Load<Answered<'Search'>> {
  return useLoad(
    async (stop) => {
      if (text === '') return { hits: [], more: false };
      await new Promise((resolve) => setTimeout(resolve, TYPING_MS));
      return call('Search', { prefix, text, limit }, stop);
    },
    [prefix, text],
    'keys',
  );
}
