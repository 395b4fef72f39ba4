// npm runs this script after installing a clone, and when it installs Gong from a git URL, which
// needs a build. It is plain JavaScript because the system's Node may not read TypeScript.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { isBundleCurrent } from '../../cli/runtime/bundle-stamp.mjs';
import { findRuntime, PACKAGE_ROOT } from '../../cli/runtime/cache.mjs';

const packages = path.join(PACKAGE_ROOT, 'node_modules');
const runtime = findRuntime();

// npm 10 deletes this link when it discards the runtimes of the other platforms.
const link = path.join(packages, '.bin/node');
if (runtime !== undefined && !existsSync(link)) {
  mkdirSync(path.dirname(link), { recursive: true });
  rmSync(link, { force: true });
  symlinkSync(path.relative(path.dirname(link), runtime), link);
}

const canRead = runtime !== undefined || Number.parseInt(process.versions.node, 10) >= 24;
const hasTools = ['typescript', 'esbuild'].every((name) =>
  existsSync(path.join(packages, name, 'package.json')),
);

if (process.env.npm_command === 'pack') {
  // `prepack` has already built the package.
} else if (process.env.npm_command === 'exec' && isBundleCurrent(PACKAGE_ROOT)) {
  // `npx gong` installs a link to the clone, whose bundle other processes may be running.
  // `npm ci` always builds, so that it repairs a damaged bundle.
} else if (canRead && hasTools) {
  const build = path.join(PACKAGE_ROOT, 'src/dev/build/main.ts');
  process.exitCode =
    spawnSync(runtime ?? process.execPath, [build], { stdio: 'inherit' }).status ?? 1;
} else {
  // After `npm ci --omit=dev` in a clone, `gong` runs the sources and needs no build.
  process.stdout.write('gong: not built, because the development dependencies are not installed\n');
}
