// npm runs this script after installing a clone, and when it installs Gong from a git URL, which
// needs a build. It is plain JavaScript because the system's Node may not read TypeScript.
import { existsSync } from 'node:fs';

const needed = ['typescript', 'esbuild'].map(
  (name) => new URL(`../../../node_modules/${name}/package.json`, import.meta.url),
);
const canRead = Number.parseInt(process.versions.node, 10) >= 24;

if (process.env.npm_command === 'pack') {
  // `prepack` has already built the package.
} else if (canRead && needed.every((file) => existsSync(file))) {
  await import('./main.ts');
} else {
  // After `npm ci --omit=dev` in a clone, `gong` runs the sources and needs no build.
  process.stdout.write('gong: not built, because the development dependencies are not installed\n');
}
