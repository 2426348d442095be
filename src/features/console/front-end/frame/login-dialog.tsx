/** The login dialog. Logging in requires a leader, so without one it reports the outage first. */
import { UserError } from '../api/calls.ts';
import { isStale } from '../api/freshness.ts';
import { logIn } from '../api/login.ts';
import { loadSession, session } from '../api/session.ts';
import { Callout } from '../parts/callout.tsx';
import { Field, type FormValues } from '../parts/controls.tsx';
import { Dialog, Form } from '../parts/dialog.tsx';
import { t } from '../texts/texts.ts';

function NoLeader() {
  const { voters, connectedVoters, isLearner } = session();
  const quorum = Math.floor(voters / 2) + 1;
  return (
    <Callout severity="bad" title={t.noLeaderLogin}>
      <p>{t.votersReached(connectedVoters, voters, quorum, !isLearner)}</p>
      <ol>
        {(connectedVoters < quorum ? t.noQuorumSteps : t.electionSteps).map((step) => (
          <li>{step}</li>
        ))}
      </ol>
    </Callout>
  );
}

export function Login() {
  const run = async (values: FormValues): Promise<void> => {
    if (!(await loadSession()).hasLeader) throw new UserError(t.loginNeedsLeader);
    await logIn(values('name'), values('password'));
    await loadSession();
  };
  if (session().isLearner)
    return (
      <Dialog title={t.logIn} stays hidesPage>
        <p>{t.learnerLogin}</p>
      </Dialog>
    );
  return (
    <Dialog title={t.logIn} stays hidesPage>
      <Form action={t.logIn} run={run} stays>
        {!session().hasLeader && !isStale.value && <NoLeader />}
        {!isSecureContext && <p class="box warn">{t.insecure}</p>}
        <Field
          label={t.user}
          name="name"
          autocomplete="username"
          defaultValue={session().user}
          required
        />
        <Field label={t.password} name="password" type="password" autocomplete="current-password" />
      </Form>
    </Dialog>
  );
}
