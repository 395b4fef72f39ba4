// Builds the published package in dist/: npm run build
import { execFileSync } from 'node:child_process';
import { globSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import packageJson from '../../../package.json' with { type: 'json' };
import { STAMP_FILE, stampSources } from '../../cli/runtime/bundle-stamp.mjs';
import { gitRevision } from '../../results/manifest.ts';
import { bundlePackage } from './bundle-package.ts';
import { writeDependencyBundle, type BundledDependency } from './built-in.ts';

const REPO_ROOT = path.resolve(import.meta.dirname, '../../..');
const DIST_DIR = path.join(REPO_ROOT, 'dist');
const TSC = path.join(REPO_ROOT, 'node_modules/typescript/bin/tsc');

/**
 * testcontainers does not declare Node 20, on which Gong can be installed, and would add 110
 * packages and 36 MB. The others consist of many modules, which would slow the start of most commands.
 */
const BUNDLED_DEPENDENCIES: readonly BundledDependency[] = [
  {
    name: 'testcontainers',
    exports: [
      'GenericContainer',
      'getContainerRuntimeClient',
      'ImageName',
      'PullPolicy',
      'StartupCheckStrategy',
    ],
    optional: ['cpu-features'],
  },
  { name: 'protobufjs', exports: ['default'], optional: [] },
  {
    name: 'prom-client',
    exports: ['collectDefaultMetrics', 'Counter', 'Gauge', 'Histogram', 'Registry'],
    optional: [],
  },
  { name: 'zod', exports: ['z'], optional: [] },
  {
    name: 'hdr-histogram-js',
    exports: ['build', 'JsHistogram', 'decodeFromCompressedBase64', 'encodeIntoCompressedBase64'],
    optional: [],
  },
];

// A file that changes during the build must make the bundle outdated.
const stamp = stampSources(REPO_ROOT);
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
const project = path.join(import.meta.dirname, 'tsconfig.json');
execFileSync(process.execPath, [TSC, '--project', project], { stdio: 'inherit' });
removeUnusedDeclarations();
writeFileSync(path.join(REPO_ROOT, STAMP_FILE), stamp);

/** The compiler declares every module that the entry points load, but their types need only a few. */
function removeUnusedDeclarations(): void {
  const roots = Object.values(packageJson.exports).flatMap((one) =>
    typeof one === 'string' ? [] : one.types,
  );
  const args = [TSC, '--ignoreConfig', '--listFilesOnly', '--module', 'nodenext', ...roots];
  const listed = execFileSync(process.execPath, args, { cwd: REPO_ROOT, encoding: 'utf8' });
  const used = new Set(listed.split('\n').map((file) => path.resolve(REPO_ROOT, file)));
  for (const file of globSync('types/**/*.d.ts', { cwd: DIST_DIR })) {
    if (!used.has(path.join(DIST_DIR, file))) rmSync(path.join(DIST_DIR, file));
  }
}
