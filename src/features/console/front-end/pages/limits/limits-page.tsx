/** The Limits page. Its table is loaded at the first visit, to keep the first page load small. */
import { call } from '../../api/calls.ts';
import { useLoad } from '../../api/use-load.ts';
import { Loaded } from '../../parts/states.tsx';

export function LimitsPage() {
  const load = useLoad(
    // In this order, since a browser may not repeat an import that failed during an outage.
    async (stop) => [await call('ListLimits', {}, stop), await import('./rules.tsx')] as const,
    [],
    2000,
  );
  return <Loaded of={load}>{([listing, { LimitList }]) => <LimitList {...listing} />}</Loaded>;
}
