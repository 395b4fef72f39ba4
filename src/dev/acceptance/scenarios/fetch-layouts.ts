import { execFileSync } from 'node:child_process';
import { chmodSync, rmSync } from 'node:fs';
import path from 'node:path';
import { findDebianMirror } from '../../../lib/apt/debian-mirror.ts';
import { listAptLayouts, writeAptLayout } from '../../testing/apt-layouts.ts';
import { createTempDirectory, GONG_PROGRAM, startProcess } from '../gong.ts';
import { must, type Scenario } from '../scenario.ts';

/** A small program with dependencies, so that apt must also resolve them. */
const PROGRAM = 'redis@7.0';

const AS_NOBODY = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'];

export const fetchLayouts: Scenario = {
  name: 'fetch-layouts',
  promise:
    "gong target fetch works without root with the apt sources of Ubuntu, of Debian's cloud images, and of vendors",
  nightlyOnly: 'it downloads package lists for each layout',
  async run({ id, log }) {
    await using directory = await createTempDirectory();
    chmodSync(directory.path, 0o755);
    const etc = path.join(directory.path, 'apt');
    // The layouts reach the network in the same way as this machine.
    const network = execFileSync('apt-config', ['dump', 'Acquire'], { encoding: 'utf8' });
    for (const { name, files, mirror } of listAptLayouts(etc, await findDebianMirror())) {
      await using home = await createTempDirectory();
      chmodSync(home.path, 0o777);
      rmSync(etc, { recursive: true, force: true });
      const env = {
        APT_CONFIG: writeAptLayout(etc, { ...files, 'apt.conf.d/00network': network }),
        HOME: home.path,
        XDG_CACHE_HOME: home.path,
      };
      const fetch = [process.execPath, GONG_PROGRAM, 'target', 'fetch', PROGRAM];
      const [command = '', ...args] = process.getuid?.() === 0 ? [...AS_NOBODY, ...fetch] : fetch;
      const { stdout, stderr, seconds } = await startProcess(args, { id, command, env, exit: 0 })
        .ended;
      must(stderr.includes(` from ${mirror}\n`), `${name}: expected ${mirror}, got ${stderr}`);
      must(stdout.includes(home.path), `${name}: the program is not in the new cache: ${stdout}`);
      log(`${name}: fetched ${PROGRAM} from ${mirror} in ${seconds.toFixed(0)} s`);
    }
  },
};
