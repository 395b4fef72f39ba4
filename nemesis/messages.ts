import type { Nemesis } from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import { checkVictimsHadLoad, INCREASE_LOAD_HINT } from './evidence.ts';
import { readInteger } from './fault-value.ts';
import { makeLinkDegradingNemesis } from './link-nemesis.ts';

const PERCENT_RANGE = { min: 20, max: 50 };

function makeMessageNemesis(
  kind: 'duplicate' | 'reorder',
  effect: 'duplicated' | 'reordered',
  named: Pick<Nemesis, 'about' | 'band'>,
): Nemesis {
  const counter = `${effect}Messages` as const;
  return makeLinkDegradingNemesis({
    ...named,
    kind,
    requires: 'messages',
    effects: [],
    evidence: {
      name: `messages-${effect}`,
      service: 'slow',
      describeMissing: (fault) =>
        (fault.links?.[counter] ?? 0) > 0
          ? checkVictimsHadLoad(fault)
          : `expected messages between nodes to be ${effect}, but none were: ${INCREASE_LOAD_HINT}`,
      describeObserved: ({ links }) =>
        links === undefined ? [] : [`${links[counter] ?? 0} messages ${effect}`],
    },
    draw: (random) => ({ percent: random.integer(PERCENT_RANGE.min, PERCENT_RANGE.max) }),
    read: (value) => readInteger(kind, value, { name: 'percent', min: 1, max: 100 }),
    async apply(control, links, percent) {
      const fault = await control.disturbMessages?.(links, kind, percent / 100);
      return defined(fault, `the ${kind} fault requires links that carry messages`);
    },
  });
}

export const duplicate: Nemesis = makeMessageNemesis('duplicate', 'duplicated', {
  about: 'delivers 20 to 50 % of the messages between Maelstrom nodes twice',
  band: { label: 'duplicate', light: '#047857', dark: '#6ee7b7' },
});

export const reorder: Nemesis = makeMessageNemesis('reorder', 'reordered', {
  about: 'lets later messages between Maelstrom nodes overtake 20 to 50 % of the earlier ones',
  band: { label: 'reorder', light: '#6d28d9', dark: '#c4b5fd' },
});
