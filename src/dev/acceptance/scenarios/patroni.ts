import type { RunJson } from '../../../report/json.ts';
import { gong, createTempDirectory } from '../gong.ts';
import { must, type Scenario } from '../scenario.ts';

const PATRONI_RUN_COMMAND =
  'run --target patroni --nemesis partition:leader --nemesis-interval 30s --duration 30s --rate 50/s --seed 1';
const EXIT_CODE_BY_REPLICATION = { async: 1, sync: 0 };

/** The short form only plans the runs. */
export const patroni: Scenario = {
  name: 'patroni',
  promise:
    'Patroni replaces a primary that is cut off: asynchronous mode loses acknowledged writes, and ' +
    'synchronous mode keeps them',
  async run({ isShort, id, log }) {
    if (!isShort) {
      await gong(['target', 'fetch', 'patroni'], { id, exit: 0 });
    }
    for (const [mode, exit] of Object.entries(EXIT_CODE_BY_REPLICATION)) {
      await using results = await createTempDirectory();
      const command = `${PATRONI_RUN_COMMAND} --set patroni.replication=${mode} --no-html ${isShort ? '--dry-run' : '--json'}`;
      const ran = await gong([...command.split(' '), '--results-dir', results.path], {
        id,
        exit: isShort ? 0 : exit,
      });
      log(`${mode}: ${isShort ? 'planned, not run' : describeFailover(JSON.parse(ran.stdout))}`);
    }
  },
};

function describeFailover({ faults: [fault], verdict }: RunJson): string {
  must(fault?.outcome === 'injected' && fault.election !== null, 'no standby took over');
  const found = verdict?.failures[0]?.sentence ?? `${verdict?.completed} operations linearizable`;
  return `${fault.election.node} took over on timeline ${fault.election.term}; ${found}`;
}
