import type { RunJson } from '../../../report/json.ts';
import { gatesIn, gong, temporary } from '../gong.ts';
import { must, type Scenario } from '../scenario.ts';

const RUN =
  'run --target patroni --nemesis partition:leader --nemesis-interval 30s --duration 30s --rate 50/s --seed 1';
const EXITS = { async: 1, sync: 0 };

/** The short form only plans the runs. */
export const patroni: Scenario = {
  name: 'patroni',
  promise:
    'Patroni replaces a primary that is cut off: asynchronous mode loses acknowledged writes, and ' +
    'synchronous mode keeps them',
  async run({ isShort, id, say }) {
    if (!isShort) {
      const fetched = await gong(['target', 'fetch', 'patroni'], { id });
      must(fetched.code === 0, fetched.stderr);
    }
    for (const [mode, exit] of Object.entries(EXITS)) {
      await using results = await temporary();
      const words = `${RUN} --set patroni.replication=${mode} --no-html ${isShort ? '--dry-run' : '--json'}`;
      const ran = await gong([...words.split(' '), '--results-dir', results.path], { id });
      must(
        ran.code === (isShort ? 0 : exit),
        `${mode} ended with ${ran.code}\n${isShort ? '' : gatesIn(ran.stdout)}\n${ran.stderr}`,
      );
      say(`${mode}: ${isShort ? 'planned, not run' : failoverIn(JSON.parse(ran.stdout))}`);
    }
  },
};

function failoverIn({ faults: [fault], verdict }: RunJson): string {
  must(fault?.outcome === 'injected' && fault.election !== null, 'no standby took over');
  const found = verdict?.failures[0]?.sentence ?? `${verdict?.completed} operations linearizable`;
  return `${fault.election.node} took over on timeline ${fault.election.term}; ${found}`;
}
