import type { Operation } from '../../history/history.ts';
import { thatFailed, who } from '../refused.ts';
import type { Scene } from '../sentence.ts';

/** Explains an acquire that succeeded while the lock was held and no release was invoked. */
export function heldSentence(
  scene: Scene,
  { state, position }: NonNullable<Scene['before']>,
): string | undefined {
  const { model, strong, all, phrases } = scene;
  const [only, ...others] = strong;
  if (only === undefined || others.length > 0 || only.f !== 'acquire') return undefined;
  if (all.some(({ f }) => f === 'release')) return undefined;
  const nobody = nobodyBegan(scene, 'release', {
    from: position,
    until: only.return,
    when: ' since',
  });
  if (nobody === undefined) return undefined;
  const left = phrases.ofModel(model.describeState(state), model);
  return `${phrases.named(only)} succeeded, but earlier operations had left the lock ${left}, and ${nobody}`;
}

/** Explains a release of a lock that was never acquired, or two acquires without a release. */
export function mutexSentence(scene: Scene): string | undefined {
  const { strong, phrases } = scene;
  const [first, second, ...others] = strong;
  if (first === undefined || others.length > 0) return undefined;
  if (second === undefined) {
    if (first.f !== 'release') return undefined;
    const nobody = nobodyBegan(scene, 'acquire', { until: first.return, when: ' by then' });
    return nobody && `${phrases.named(first)} was acknowledged, but ${nobody}`;
  }
  if (first.f !== 'acquire' || second.f !== 'acquire') return undefined;
  const until = Math.max(first.return, second.return);
  const nobody = nobodyBegan(scene, 'release', { until, when: '' });
  return (
    nobody &&
    `${phrases.named(first)} succeeded, and so did ${phrases.named(second)}, but ${nobody}`
  );
}

/** Returns the clause that no `f` was invoked, or only failed ones, if that is true. */
function nobodyBegan(
  { whole, phrases }: Scene,
  f: 'acquire' | 'release',
  range: { readonly from?: number | undefined; readonly until: number; readonly when: string },
): string | undefined {
  const { from = 0, until, when } = range;
  const isMeant = (each: Operation): boolean => each.f === f;
  if (whole.begun(until).some((each) => isMeant(each) && each.invoke >= from)) return undefined;
  const refused = whole.refused(isMeant, { from, until });
  return refused.length === 0
    ? `no ${f} had been invoked${when}`
    : `only ${thatFailed(refused)} had been invoked${when}${who(refused, phrases)}`;
}
