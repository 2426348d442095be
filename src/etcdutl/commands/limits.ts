import { ActivityService } from '../../pb/index.ts';
import { withActivity } from './activity-calls.ts';
import { CLIENT_FLAGS } from './client-flags.ts';
import { type Command, exactly } from './command.ts';
import { limitsJson, limitsText } from './limits-formats.ts';
import { unsupportedFormat } from './printer.ts';

const FORMATS = new Map([
  ['simple', limitsText],
  ['table', limitsText],
  ['json', limitsJson],
]);
const UNSUPPORTED = 'this member does not list its limits: it runs etcd, or etcd-ts 0.12 or older';

export const limitsCommand: Command = {
  name: 'limits',
  takes: ' [flags]',
  about: 'List the quotas and rate limits of all members, with their use and rejections',
  flags: CLIENT_FLAGS,
  commands: [],
  validateArgs: exactly(0),
  run: async (call) => {
    const { flags, print } = call;
    const format = FORMATS.get(flags.text('write-out'));
    if (format === undefined) throw unsupportedFormat(flags.text('write-out'), [...FORMATS.keys()]);
    await withActivity(call, UNSUPPORTED, async (ask) =>
      print(format(await ask((session) => session.call(ActivityService.methods.ListLimits, {})))),
    );
  },
};
