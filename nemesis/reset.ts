import type { EvidenceRequirement } from '../src/contracts/evidence.ts';
import type { Nemesis } from '../src/contracts/nemesis.ts';
import { MILLISECOND, SECOND } from '../src/lib/duration.ts';
import { readInteger } from './fault-value.ts';
import { makeLinkDegradingNemesis } from './link-nemesis.ts';

const RESET_INTERVAL_RANGE_MS = { min: 200, max: 500 };
/** The range that a schedule file may specify. */
const RESET_INTERVAL_LIMITS_NS = { min: MILLISECOND, max: 60 * SECOND };

/** Evidence that connections were reset and that nodes reconnected before the fault ended. */
const connectionsReset: EvidenceRequirement = {
  name: 'connections-reset',
  service: 'slow',
  describeMissing({ links }) {
    const { resets = 0, connections = 0 } = links ?? {};
    if (resets === 0) {
      return (
        'expected connections between nodes to be reset, but there were none: the nodes bypass ' +
        'their links or were not connected: see their logs'
      );
    }
    return connections > 0
      ? undefined
      : `expected new connections after ${resets} had been reset, but none was opened: use a ` +
          'longer --nemesis-interval, and check in the node logs whether the nodes reconnect';
  },
  describeObserved: ({ links }) =>
    links === undefined
      ? []
      : [`${links.resets ?? 0} connections reset, ${links.connections ?? 0} opened`],
};

/** Repeatedly resets the victims' peer connections (RST), which loses the data in flight. */
export const reset: Nemesis = makeLinkDegradingNemesis({
  kind: 'reset',
  requires: 'links',
  effects: ['resets-connections'],
  about: 'resets the connections between nodes (RST) every 200 to 500 ms',
  band: { label: 'reset', light: '#0f766e', dark: '#2dd4bf' },
  evidence: connectionsReset,
  draw: (random) => ({
    everyNs: random.integer(RESET_INTERVAL_RANGE_MS.min, RESET_INTERVAL_RANGE_MS.max) * MILLISECOND,
  }),
  read: (value) => readInteger('reset', value, { name: 'everyNs', ...RESET_INTERVAL_LIMITS_NS }),
  apply: (control, links, everyNs) => control.resetEvery(links, everyNs),
});
