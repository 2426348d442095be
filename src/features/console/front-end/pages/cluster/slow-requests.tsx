/** The most recent slow requests on all members, with their clients and keys. */
import { call } from '../../api/calls.ts';
import { useLoad } from '../../api/use-load.ts';
import { Table } from '../../parts/controls.tsx';
import { Loaded } from '../../parts/states.tsx';
import { dateTime, millis, size } from '../../texts/numbers.ts';
import { t } from '../../texts/texts.ts';

export function SlowRequests() {
  const load = useLoad((stop) => call('SlowRequests', {}, stop), [], 10_000);
  const missing = load.result?.data.notAsked ?? [];
  const heads = [
    t.slow.time,
    t.member,
    t.slow.client,
    t.slow.request,
    t.slow.took,
    t.slow.response,
  ];
  return (
    <section class="box">
      <h2>{t.slow.title}</h2>
      {missing.length > 0 && <p class="box warn">{t.slow.notAsked(missing.join(', '))}</p>}
      <Loaded of={load}>
        {({ requests, notAsked }) =>
          requests.length === 0 ? (
            <p>{notAsked.length === 0 ? t.slow.none : t.slow.noneAmongOthers}</p>
          ) : (
            <Table label={t.slow.title} heads={heads}>
              {requests.map(
                ({ timeMs, member, remote, user, path, request, tookMs, responseBytes }) => (
                  <tr>
                    <td>{dateTime(timeMs)}</td>
                    <td>
                      <code>{member}</code>
                    </td>
                    <td>
                      <code>{`${remote} ${user}`.trim()}</code>
                    </td>
                    <td class="wraps">
                      <code>{`${path.split('/').at(-1) ?? ''} ${request}`}</code>
                    </td>
                    <td>
                      <data>{millis(tookMs)}</data>
                    </td>
                    <td>
                      <data>{size(responseBytes)}</data>
                    </td>
                  </tr>
                ),
              )}
            </Table>
          )
        }
      </Loaded>
    </section>
  );
}
