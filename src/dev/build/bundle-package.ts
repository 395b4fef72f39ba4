import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { build, type OutputFile, type Plugin } from 'esbuild';
import { pageBundle } from '../../report/html/bundle.ts';
import { builtInFile } from './built-in.ts';

/** Files that others load by name, and what they are called in `dist/`. */
const DOORS: ReadonlyMap<string, string> = new Map([
  ['src/cli/main.ts', 'main'],
  ['checker/index.ts', 'checker'],
  ['src/experiments/nightly/config/kit.ts', 'config'],
  ['src/targets/kit.ts', 'target'],
]);

/**
 * `new URL('./thread.ts', import.meta.url)` names a program that is started as a thread or a process, or a
 * module; with a stroke at its end a folder of data.
 */
const NAMED = /new URL\(\s*'(\.[^']+(?:\.ts|\/))',\s*import\.meta\.url,?\s*\)/g;

/** In a text that is written into another program, and right there. */
const OF_ANOTHER_PROGRAM = 'createRequire(import.meta.url)';

export interface PackageOptions {
  /** Gong's own folder. */
  readonly root: string;
  readonly outdir: string;
  /** Of the sources, as manifests name it; null where it is not known. */
  readonly revision: string | null;
  /** Packages that are built in. All others are dependencies that an installation brings. */
  readonly builtIn: readonly string[];
}

/**
 * Writes the sources as JavaScript into one flat folder. A short command takes most of its time for loading
 * files, so modules that are always loaded together become one. What is started by its name gets a file of its
 * own, found in the sources: there is no list that could be forgotten.
 */
export async function bundlePackage(options: PackageOptions): Promise<void> {
  mkdirSync(options.outdir, { recursive: true });
  const entries = new Map(DOORS);
  for (;;) {
    const known = entries.size;
    const files = await bundleEntries(options, entries);
    if (entries.size === known) {
      for (const { path: file, contents } of files) writeFileSync(file, contents);
      return;
    }
    // What was named for the first time is an entry of the next round, and may name others.
  }
}

async function bundleEntries(
  options: PackageOptions,
  entries: Map<string, string>,
): Promise<readonly OutputFile[]> {
  const { root, outdir, revision, builtIn } = options;
  const { outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: Array.from(entries, ([source, name]) => ({ in: source, out: name })),
    outdir,
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node24',
    packages: 'external',
    sourcemap: true,
    sourcesContent: false,
    write: false,
    logLevel: 'warning',
    plugins: [
      knownRevision(revision),
      readyPage(),
      namedFiles(options, entries),
      builtInPackages(builtIn),
    ],
  });
  return outputFiles;
}

/** Lets `new URL(…, import.meta.url)` find what became of the file, and notes it as an entry. */
function namedFiles({ root, outdir }: PackageOptions, entries: Map<string, string>): Plugin {
  return {
    name: 'named-files',
    setup(esbuild) {
      esbuild.onLoad({ filter: /\.ts$/ }, async ({ path: file }) => {
        const text = await readFile(file, 'utf8');
        const others = text
          .replaceAll(NAMED, '')
          .replaceAll(OF_ANOTHER_PROGRAM, '')
          .match(/import\.meta\.\w+/);
        if (others !== null) {
          const where = path.relative(root, file);
          return { errors: [{ text: `${others[0]} in ${where} is another place in dist/` }] };
        }
        const contents = text.replaceAll(NAMED, (_, specifier: string) => {
          const found = path.resolve(path.dirname(file), specifier);
          const source = path.relative(root, found);
          const name = entries.get(source) ?? source.replace(/\.ts$/, '').replaceAll(path.sep, '-');
          if (specifier.endsWith('/')) {
            cpSync(found, path.join(outdir, name), { recursive: true });
            return `new URL('./${name}/', import.meta.url)`;
          }
          entries.set(source, name);
          return `new URL('./${name}.js', import.meta.url)`;
        });
        return { contents, loader: 'ts' };
      });
    },
  };
}

/** Who installed Gong has no checkout of it to ask. */
function knownRevision(revision: string | null): Plugin {
  return {
    name: 'known-revision',
    setup(esbuild) {
      esbuild.onLoad({ filter: /src.experiments.run.revision\.ts$/ }, () => ({
        contents: `export const gongRevision = async () => ${JSON.stringify(revision)};`,
      }));
    },
  };
}

/** Who installed Gong has no sources of the page that reports are shown in. */
function readyPage(): Plugin {
  return {
    name: 'ready-page',
    setup(esbuild) {
      esbuild.onLoad({ filter: /src.report.html.bundle\.ts$/ }, async () => ({
        contents: `export const pageBundle = async () => (${JSON.stringify(await pageBundle())});`,
      }));
    },
  };
}

function builtInPackages(names: readonly string[]): Plugin {
  return {
    name: 'built-in-packages',
    setup(esbuild) {
      esbuild.onResolve({ filter: /^[a-z]/ }, ({ path: specifier }) =>
        names.includes(specifier)
          ? { path: `./${builtInFile(specifier)}`, external: true }
          : undefined,
      );
    },
  };
}
