// npm runs this after an installation in a clone, and where it installs Gong from a git URL: there the package
// has to be built first. Plain JavaScript, since the Node that runs it may read nothing else.
import { existsSync } from 'node:fs';

const needed = ['typescript', 'esbuild'].map(
  (name) => new URL(`../../../node_modules/${name}/package.json`, import.meta.url),
);
const canRead = Number.parseInt(process.versions.node, 10) >= 24;

if (process.env.npm_command === 'pack') {
  // `prepack` has built it.
} else if (canRead && needed.every((file) => existsSync(file))) {
  await import('./main.ts');
} else {
  // `npm ci --omit=dev` in a clone: the command gong runs the sources and needs no build.
  process.stdout.write('gong: not built, since development packages are left out\n');
}
