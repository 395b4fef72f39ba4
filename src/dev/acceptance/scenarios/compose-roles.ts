import { cp, writeFile } from 'node:fs/promises';
import { connectEngine } from '../../../clusters/docker/engine.ts';
import { ensureImage } from '../../../clusters/docker/images/index.ts';
import { createTempDirectory, formatProcessResult, GONG_PROGRAM, startProcess } from '../gong.ts';
import { requireExit } from '../inconclusive.ts';
import { requireInjectedFaults, STORES_DIR } from '../own-stores.ts';
import { must, type Scenario } from '../scenario.ts';

const STACK_FLAGS = '--compose compose.yaml --services web1,web2,web3 --target ./target.mjs';
const CACHE_FLAGS = '--compose cache.yaml --duration 10s';

export const composeRoles: Scenario = {
  name: 'compose-roles',
  promise:
    'a partition between a node and its backend exposes a cache, a cut that carries no traffic ' +
    'proves nothing, and an unknown role is refused',
  needs: ['docker', 'compose'],
  async run({ isShort, id, log }) {
    await using directory = await createTempDirectory();
    const cwd = directory.path;
    // The image of the reference node contains Node.js.
    const { tag } = await ensureImage(await connectEngine(), 'raft');
    await cp(`${STORES_DIR}/compose-cache`, cwd, { recursive: true });
    await writeFile(`${cwd}/.env`, `NODE_IMAGE=${tag}\n`);
    const run = async (exit: number, flags: string): Promise<string> => {
      const args = `run ${STACK_FLAGS} --seed 1 --rate 100/s ${flags}`.split(' ');
      const ended = await startProcess([GONG_PROGRAM, ...args], { id, cwd }).ended;
      requireExit(ended.code, exit, formatProcessResult(ended));
      return flags.endsWith('--json') ? ended.stdout : ended.stdout + ended.stderr;
    };
    const requireText = (output: string, pattern: RegExp): void => {
      const [line] = output.split('\n').filter((one) => pattern.test(one));
      must(line !== undefined, `the output lacks ${pattern.source}:\n${output}`);
      log(line.trim());
    };

    requireText(await run(64, '--nemesis partition:from=etcd'), /the roles are backend, unused/);
    const caught = await run(1, `${CACHE_FLAGS} --nemesis partition:from=backend`);
    requireText(caught, /^violations .*stale/);
    requireText(caught, /partition:from=backend/);
    if (isShort) return;

    requireText(await run(1, `${CACHE_FLAGS} --schedule results/latest`), /^violations .*stale/);
    const specs = 'partition:from=backend+nodes,partition:all-from=backend,kill';
    log(requireInjectedFaults(await run(0, `--nemesis ${specs} --duration 20s --json`), specs));
    const idle = await run(5, '--nemesis partition:from=unused --duration 10s');
    requireText(idle, /they held nothing/);
  },
};
