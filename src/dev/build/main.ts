// Builds the published package in dist/: npm run build
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import path from 'node:path';
import { gitRevision } from '../../results/manifest.ts';
import { bundlePackage } from './bundle-package.ts';
import { writeDependencyBundle, type BundledDependency } from './built-in.ts';

const REPO_ROOT = path.resolve(import.meta.dirname, '../../..');
const DIST_DIR = path.join(REPO_ROOT, 'dist');

/**
 * Gong uses only the Docker client of testcontainers. As a dependency, it would add 110 packages
 * and 36 MB. The other two consist of 140 modules, which would slow the start of most commands.
 */
const BUNDLED_DEPENDENCIES: readonly BundledDependency[] = [
  { name: 'testcontainers', exports: ['getContainerRuntimeClient'], optional: ['cpu-features'] },
  { name: 'zod', exports: ['z'], optional: [] },
  {
    name: 'hdr-histogram-js',
    exports: ['build', 'decodeFromCompressedBase64', 'encodeIntoCompressedBase64'],
    optional: [],
  },
];

rmSync(DIST_DIR, { recursive: true, force: true });
await Promise.all([
  bundlePackage({
    root: REPO_ROOT,
    outdir: DIST_DIR,
    revision: await gitRevision(REPO_ROOT),
    builtIn: BUNDLED_DEPENDENCIES.map(({ name }) => name),
  }),
  ...BUNDLED_DEPENDENCIES.map((builtIn) => writeDependencyBundle(REPO_ROOT, DIST_DIR, builtIn)),
]);
execFileSync(
  process.execPath,
  [
    path.join(REPO_ROOT, 'node_modules/typescript/bin/tsc'),
    '--project',
    path.join(import.meta.dirname, 'tsconfig.json'),
  ],
  { stdio: 'inherit' },
);
