import type { TargetDefinition } from 'gong/target';
import { defineJsonStore } from '../json-store.ts';
import earlyBugs from './bugs.json' with { type: 'json' };
import lateBugs from './late-bugs.json' with { type: 'json' };
import { faults } from './members.ts';

const BUG_SETTINGS = ['none', ...[...earlyBugs, ...lateBugs].map(({ name }) => name)];

/**
 * `GOQUORUM_PROGRAM` is the path of the built server. `bugs.json` and `late-bugs.json` list the
 * values of `bug`. A node takes a snapshot after four log segments of `segmentBytes`.
 *
 * With an even number of initial nodes, the last is a learner: it stores data and serves clients,
 * but does not vote. A voter must remember its promises, so the store survives no `wipe` or `damage`.
 */
export const target: TargetDefinition = {
  ...defineJsonStore(''),
  name: 'go-quorum',
  hasLeader: false,
  nodes: 4,
  survives: ['partition', 'kill', 'pause', 'slow', 'reset', 'flap', 'crash-point', 'power', 'disk'],
  faults,
  // A change of the voters sends all data in one message.
  valueBytesMax: 16_384,
  simultaneous: true,
  resolveSettings({ bug = 'none', segmentBytes = '65536', ...others }) {
    const [unknown] = Object.keys(others);
    if (unknown !== undefined) {
      throw new Error(`unknown setting ${unknown}; the settings are bug and segmentBytes`);
    }
    if (!BUG_SETTINGS.includes(bug)) {
      throw new Error(`unknown bug ${bug}; bugs.json and late-bugs.json list the valid names`);
    }
    if (!/^[1-9]\d{0,8}$/.test(segmentBytes)) {
      throw new Error(`segmentBytes must be from 1 to 999999999, not ${segmentBytes}`);
    }
    return { bug, segmentBytes };
  },
  launch(request) {
    const command = process.env['GOQUORUM_PROGRAM'] ?? '';
    if (command === '') {
      throw new Error(`set GOQUORUM_PROGRAM to the result of go build in ${import.meta.dirname}`);
    }
    return { command, args: [JSON.stringify(request)] };
  },
};
