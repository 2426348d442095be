/** The states that everything which is loaded can be in. */
import type { ComponentChildren } from 'preact';
import { CallError, Objection } from '../api/calls.ts';
import { session } from '../api/session.ts';
import type { Load } from '../api/use-load.ts';
import { t } from '../texts/texts.ts';

const MEANINGS = [
  [/no leader|timed out|leader changed/, 'noLeader'],
  [/space exceeded/, 'noSpace'],
  [/compacted/, 'compacted'],
  [/too large|larger than/, 'tooLarge'],
  [/authentication failed/, 'login'],
  [/auth token|name is empty|auth store is old/, 'loggedOut'],
  [/unhealthy cluster|not enough started/, 'majority'],
  [/lease not found/, 'lease'],
] as const;

function inWords(error: Error): string {
  if (error instanceof Objection) return error.message;
  if (error.name === 'AbortError') return t.errors.stopped;
  if (!(error instanceof CallError))
    return error instanceof TypeError ? t.errors.unreachable : t.errors.other;
  if (error.message.includes('permission denied')) return t.denied(session().user, session().roles);
  return t.errors[MEANINGS.find(([pattern]) => pattern.test(error.message))?.[1] ?? 'other'];
}

export function Failure({ error, retry }: { error: unknown; retry?: () => void }) {
  if (!(error instanceof Error)) return null;
  const isOwn = error instanceof Objection || error.name === 'AbortError';
  return (
    <div class="box bad" role="alert">
      <p>{inWords(error)}</p>
      {!isOwn && (
        <p>
          <code>{error.message}</code>
        </p>
      )}
      {retry !== undefined && (
        <button type="button" onClick={retry}>
          {t.tryAgain}
        </button>
      )}
    </div>
  );
}

export function Loaded<T>({
  of,
  children,
}: {
  of: Load<T>;
  children: (data: T) => ComponentChildren;
}) {
  const { result, error, reload } = of;
  return (
    <>
      <Failure error={error} retry={reload} />
      {result !== undefined && children(result.data)}
      {result === undefined && error === undefined && (
        <div class="loading" role="img" aria-label={t.loading} />
      )}
    </>
  );
}

export function ForRoot({ what, children }: { what: string; children: ComponentChildren }) {
  const { isRoot, user, roles } = session();
  return isRoot ? children : <p class="box">{t.forRoot(what, user, roles)}</p>;
}
