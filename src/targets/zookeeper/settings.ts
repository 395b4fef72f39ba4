import { MILLISECOND } from '../../lib/duration.ts';
import { duration } from '../../lib/setting-forms.ts';
import { UserError } from '../../lib/user-error.ts';

const TICK_TIME = 'zookeeper.tickTime';
const TICK_TIME_DEFAULT = '400ms';
const TICK_TIME_FORM = duration('50ms', '10s');

/** After so many ticks of silence, leader and follower give each other up. */
export const SYNC_LIMIT = 5;
/** A follower has so many ticks to join a new leader. */
export const INIT_LIMIT = 10;

/** @throws UserError (`usage`, GONG-E431) for an unknown name, or a value out of bounds */
export function tickTimeMs(settings: Readonly<Record<string, string>>): number {
  const { [TICK_TIME]: text = TICK_TIME_DEFAULT, ...others } = settings;
  const [unknown] = Object.keys(others);
  const tickNs = TICK_TIME_FORM.parse(text);
  if (unknown === undefined && tickNs !== undefined) return Math.round(tickNs / MILLISECOND);
  throw new UserError({
    kind: 'usage',
    code: 'GONG-E431',
    what:
      unknown === undefined
        ? `${TICK_TIME}=${text} is not a value of this setting`
        : `${unknown} is not a setting of zookeeper`,
    why: `its one setting is ${TICK_TIME}, which takes ${TICK_TIME_FORM.form}`,
    fix: `for example --set ${TICK_TIME}=${TICK_TIME_DEFAULT}`,
  });
}

/** Every setting with its final value. @throws UserError as `tickTimeMs` */
export function resolveSettings(
  settings: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  return { [TICK_TIME]: `${tickTimeMs(settings)}ms` };
}
