/** Activity.WhoAmI: names the user of a token, so that a gRPC proxy can merge that user's watches. */
import { ActivityService } from '../../pb/index.ts';
import type { Callers } from './callers.ts';
import { type ServiceEntry, unary } from './decoded-request.ts';

export function whoAmIMethod(callers: Callers): ServiceEntry {
  const { path, request, response } = ActivityService.methods.WhoAmI;
  return unary(path, request, (call) =>
    callers.identify(call, ({ username }) => call.reply(response.encode({ user: username }))),
  );
}
