/** The loading, failed and stale states of loaded data. */
import type { IconNode } from 'lucide';
import type { ComponentChildren } from 'preact';
import { UserError } from '../api/calls.ts';
import { isDisconnected, isStale } from '../api/freshness.ts';
import { session } from '../api/session.ts';
import { CallError, isDenial, isInDoubt } from '../api/transport.ts';
import type { Load } from '../api/use-load.ts';
import { t } from '../texts/texts.ts';
import { Icon } from './icon.tsx';

const MEANINGS = [
  [/Kubernetes objects are read-only/, 'kubernetes'],
  [/no leader/, 'noLeader'],
  [/timed out|leader changed/, 'timeout'],
  [/space exceeded/, 'noSpace'],
  [/compacted/, 'compacted'],
  [/future revision/, 'future'],
  [/password length exceeds/, 'longPassword'],
  [/too large|larger than/, 'tooLarge'],
  [/authentication failed/, 'login'],
  [/auth token|name is empty|auth store is old/, 'loggedOut'],
  [/unhealthy cluster|not enough started/, 'majority'],
  [/lease not found/, 'lease'],
  [/name already exists/, 'exists'],
] as const;

function explain(error: Error): string {
  if (error instanceof UserError) return error.message;
  if (error.name === 'AbortError') return t.errors.stopped;
  // Each browser words a failed `import()` differently. An upgrade renames the files.
  if (/imported module|module script/.test(error.message)) return t.errors.missingFile;
  if (!(error instanceof CallError)) return t.errors.other;
  if (error.message.includes('permission denied')) return t.denied(session().user, session().roles);
  const meaning = error.isUnreachable
    ? 'unreachable'
    : (MEANINGS.find(([pattern]) => pattern.test(error.message))?.[1] ?? 'other');
  return isInDoubt(error) ? `${t.errors[meaning]} ${t.outcomeUnknown}` : t.errors[meaning];
}

export function Failure({
  error,
  retry,
  children,
}: {
  error: unknown;
  retry?: () => void;
  children?: ComponentChildren;
}) {
  if (!(error instanceof Error)) return null;
  const isOwn = error instanceof UserError || error.name === 'AbortError';
  return (
    <div class="box bad" role="alert">
      <p>
        {explain(error)} {children}
      </p>
      {!isOwn && (
        <p>
          <code>{error.message}</code> {error instanceof CallError && error.subject}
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

export function Spinner() {
  return <div class="loading" role="img" aria-label={t.loading} />;
}

/** Data whose refresh has failed stays on the page, but is greyed out and dated. */
export function Loaded<T>({
  of,
  children,
}: {
  of: Load<T>;
  children: (data: T) => ComponentChildren;
}) {
  const { error, reload } = of;
  // Old data stays through an error, but not once the user may no longer read it.
  const result = isDenial(error) ? undefined : of.result;
  // While disconnected, one banner replaces the errors of the individual loads.
  const isOffline = isDisconnected.value;
  return (
    <>
      {!isOffline && (
        <Failure error={error} retry={reload}>
          {result !== undefined && t.dataFrom(result.timeMs)}
        </Failure>
      )}
      {result !== undefined && (
        <div class={error === undefined || isStale.value ? 'loaded' : 'loaded stale'}>
          {children(result.data)}
        </div>
      )}
      {result === undefined && isOffline && <p class="empty">{t.notLoaded}</p>}
      {result === undefined && !isOffline && error === undefined && <Spinner />}
    </>
  );
}

export function Empty({
  icon,
  text,
  children,
}: {
  icon: IconNode;
  text: string;
  children?: ComponentChildren;
}) {
  return (
    <div class="empty">
      <Icon of={icon} />
      <p>{text}</p>
      {children}
    </div>
  );
}

export function ForRoot({ what, children }: { what: string; children: ComponentChildren }) {
  const { isRoot, user, roles } = session();
  return isRoot ? children : <p class="box">{t.forRoot(what, user, roles)}</p>;
}

/** Replaces a page whose requests a learner rejects. */
export function NotOnLearner({ icon }: { icon: IconNode }) {
  return (
    <section class="box">
      <Empty icon={icon} text={t.needsVoter} />
    </section>
  );
}
