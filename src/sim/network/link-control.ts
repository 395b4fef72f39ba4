import type { LinkControl } from '../../contracts/cluster.ts';
import type { Link as Name } from '../../contracts/names.ts';
import type { Link } from './link.ts';
import type { Simulation } from '../simulation.ts';

/**
 * Creates the link control of a simulated cluster. Each fault is in effect when its promise
 * settles.
 *
 * @param link - looks up a link; throws InvariantError if it does not exist
 */
export function makeLinkControl(
  sim: Simulation,
  link: (from: string, to: string) => Link,
): LinkControl {
  /** The heal function of each active fault, in injection order. */
  const heals = new Set<() => void>();
  const named = (names: readonly Name[]): readonly Link[] =>
    names.map(({ from, to }) => link(from, to));
  const registerHeal = (end: () => void): AsyncDisposable => {
    heals.add(end);
    return {
      [Symbol.asyncDispose]: async () => {
        if (heals.delete(end)) end();
      },
    };
  };
  const reset = (some: readonly Link[]): number =>
    some.reduce((count, one) => count + one.reset(), 0);
  return {
    async cut(names) {
      const some = named(names);
      for (const one of some) one.gate.cut();
      return registerHeal(() => some.forEach((one) => one.heal()));
    },
    async slow(names, delay) {
      const some = named(names);
      // Delays are identified by object identity, so each fault needs its own copy.
      const own = { ...delay };
      for (const one of some) one.gate.slow(own);
      return registerHeal(() => some.forEach((one) => one.gate.removeDelay(own)));
    },
    reset: async (names) => reset(named(names)),
    async resetEvery(names, everyNs) {
      const some = named(names);
      let isOn = true;
      const again = (): void => {
        if (!isOn) return;
        reset(some);
        sim.after(everyNs, again);
      };
      again();
      return registerHeal(() => {
        isOn = false;
      });
    },
    async healAll() {
      for (const end of heals) {
        heals.delete(end);
        end();
      }
    },
    traffic: async ({ from, to }) => link(from, to).traffic,
  };
}
