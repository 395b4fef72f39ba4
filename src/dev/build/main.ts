// Builds the published package in dist/: npm run build
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import path from 'node:path';
import { gitRevision } from '../../results/manifest.ts';
import { bundlePackage } from './bundle-package.ts';
import { writeBuiltIn, type BundledDependency } from './built-in.ts';

const ROOT = path.resolve(import.meta.dirname, '../../..');
const DIST = path.join(ROOT, 'dist');

/**
 * Gong uses only the Docker client of testcontainers. As a dependency, it would add 110 packages
 * and 36 MB.
 */
const BUILT_IN: readonly BundledDependency[] = [
  { name: 'testcontainers', exports: ['getContainerRuntimeClient'], optional: ['cpu-features'] },
];

rmSync(DIST, { recursive: true, force: true });
await Promise.all([
  bundlePackage({
    root: ROOT,
    outdir: DIST,
    revision: await gitRevision(ROOT),
    builtIn: BUILT_IN.map(({ name }) => name),
  }),
  ...BUILT_IN.map((builtIn) => writeBuiltIn(ROOT, DIST, builtIn)),
]);
execFileSync(
  process.execPath,
  [
    path.join(ROOT, 'node_modules/typescript/bin/tsc'),
    '--project',
    path.join(import.meta.dirname, 'tsconfig.json'),
  ],
  { stdio: 'inherit' },
);
