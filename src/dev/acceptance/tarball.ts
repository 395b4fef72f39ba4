import path from 'node:path';
import { isBundleCurrent } from '../../cli/runtime/bundle-stamp.mjs';
import { createTempDirectory, ROOT, runShellScript } from './gong.ts';

let tarball: Promise<string> | undefined;
let installation: Promise<string> | undefined;

/** Builds and packs Gong once for all scenarios, and returns the path of the tarball. */
export function packTarball(id: string): Promise<string> {
  // The directory is removed after the last scenario.
  tarball ??= createTempDirectory().then(async ({ path: directory }) => {
    // A new build would remove `dist/` while other scenarios run it.
    const runsBundle = process.env['GONG_USE_DIST'] === '1' || isBundleCurrent(ROOT);
    const skipBuild = runsBundle ? '--ignore-scripts' : '';
    const command = `npm pack ${skipBuild} --silent --pack-destination ${directory}`;
    const { stdout } = await runShellScript(command, ROOT, id);
    return path.join(directory, stdout.trim().split('\n').at(-1) ?? '');
  });
  return tarball;
}

/** Installs the tarball once for all scenarios, and returns the `node_modules` directory. */
export function installTarball(id: string): Promise<string> {
  installation ??= createTempDirectory().then(async ({ path: directory }) => {
    const flags = '--prefix . --no-audit --no-fund';
    await runShellScript(`npm install ${flags} ${await packTarball(id)}`, directory, id);
    return path.join(directory, 'node_modules');
  });
  return installation;
}
