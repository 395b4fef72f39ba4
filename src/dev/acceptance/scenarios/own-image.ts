import { copyFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { connectEngine } from '../../../clusters/docker/engine.ts';
import { ensureImage } from '../../../clusters/docker/images/index.ts';
import { isDependencyPresent } from '../../testing/needs.ts';
import { createTempDirectory, formatProcessResult, gong } from '../gong.ts';
import {
  buildHashicorpStore,
  HASHICORP_TARGET,
  requireInjectedFaults,
  STORES_DIR,
} from '../own-stores.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

const ALL_FAULTS = 'partition,kill,loss,disk:full,power';

export const ownImage: Scenario = {
  name: 'own-image',
  promise:
    'partition, kill, loss, disk and power faults take effect on the Dockerfile of a store, and ' +
    'on a static program in an image without any other file',
  async run(context) {
    const { isShort, id, log } = context;
    if (!(await isDependencyPresent('docker', log))) return;
    await using directory = await createTempDirectory();
    const { tag } = await ensureImage(await connectEngine(), 'raft');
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
    await runWithFaults(quorum, 'bandwidth,reset,pause,cpu', directory.path, context);
    await runWithFaults(quorum, 'slow,partition', directory.path, context);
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
  must(ended.code === 0, formatProcessResult(ended));
  log(`${path.basename(path.dirname(target))}: ${requireInjectedFaults(ended.stdout, specs)}`);
}
