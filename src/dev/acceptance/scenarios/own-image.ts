import { copyFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { connectEngine } from '../../../clusters/docker/engine.ts';
import { ensureImage } from '../../../clusters/docker/images/index.ts';
import { createRunId } from '../../../clusters/docker/labels.ts';
import { listRunResources } from '../../../clusters/docker/testing/run-resources.ts';
import {
  createTempDirectory,
  formatProcessResult,
  gong,
  GONG_PROGRAM,
  startProcess,
} from '../gong.ts';
import { requireExit } from '../inconclusive.ts';
import {
  buildHashicorpStore,
  HASHICORP_TARGET,
  requireInjectedFaults,
  STORES_DIR,
} from '../own-stores.ts';
import { waitUntil } from '../processes.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';

const WAIT_MS = 180_000;
const ALL_FAULTS = 'partition,kill,loss,disk:full,power';

export const ownImage: Scenario = {
  name: 'own-image',
  promise:
    'partition, kill, loss, disk and power faults take effect on the Dockerfile of a store, and ' +
    'on a static program in an image without any other file; kill -9 leaves nothing',
  nightlyOnly: 'its runs pass their gates only if the nodes recover in time',
  needs: ['docker'],
  async run(context) {
    const { isShort, id, log } = context;
    await using directory = await createTempDirectory();
    const engine = await connectEngine();
    const { tag } = await ensureImage(engine, 'raft');
    await copyFile(`${STORES_DIR}/quorum/store.mjs`, path.join(directory.path, 'store.mjs'));
    await writeFile(
      path.join(directory.path, 'Dockerfile'),
      `FROM ${tag}\nCOPY store.mjs /\nUSER 1000\nENTRYPOINT ["node", "/store.mjs"]\n`,
    );
    const quorum = `${STORES_DIR}/quorum/target.ts`;
    await runWithFaults(
      quorum,
      isShort ? 'partition:one,power:one' : ALL_FAULTS,
      directory.path,
      context,
    );
    if (isShort) return;
    const flags = '--cluster docker --rate 50/s --seed 1 --nemesis pause,disk:full --duration 10m';
    const args = [GONG_PROGRAM, 'run', '--target', quorum, ...flags.split(' ')];
    const killed = startProcess(args, { id, cwd: directory.path });
    await waitUntil('a fault', WAIT_MS, () => /ok\/s.*(?:pause|disk)/.test(killed.stderrSoFar()));
    killed.child.kill('SIGKILL');
    const runId = createRunId('1', killed.child.pid);
    await waitUntil(
      'the cleanup',
      WAIT_MS,
      async () => (await listRunResources(engine, runId)).length === 0,
    );
    log('kill -9 during a fault: nothing left');
    await runWithFaults(quorum, 'bandwidth,reset,pause,cpu', directory.path, context);
    await runWithFaults(quorum, 'slow,partition', directory.path, context);
    if (!(await context.has('hashicorp'))) return;
    await buildHashicorpStore(directory.path, id);
    await runWithFaults(HASHICORP_TARGET, ALL_FAULTS, directory.path, context);
  },
};

async function runWithFaults(
  target: string,
  specs: string,
  cwd: string,
  { id, log }: ScenarioContext,
): Promise<void> {
  const duration = `${5 * specs.split(',').length + 4}s`;
  const flags = `--cluster docker --rate 50/s --seed 1 --nemesis ${specs} --duration ${duration} --json`;
  const ended = await gong(['run', '--target', target, ...flags.split(' ')], { id, cwd });
  requireExit(ended.code, 0, formatProcessResult(ended));
  log(`${path.basename(path.dirname(target))}: ${requireInjectedFaults(ended.stdout, specs)}`);
}
