import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { build, type Metafile, type Plugin } from 'esbuild';

/** A dependency that is bundled into Gong's package instead of being installed. */
export interface BundledDependency {
  readonly name: string;
  /** The exports that Gong uses. The rest of the package is left out. */
  readonly exports: readonly string[];
  /** Optional native addons, which stay external. */
  readonly optional: readonly string[];
}

/** Returns the name of the bundle in `dist/`. */
export function dependencyBundleName(name: string): string {
  return `built-in-${name.replaceAll(/[^a-z0-9]+/g, '-')}.js`;
}

/** CommonJS packages need these names, which an ES module lacks. */
const COMMONJS_BANNER = `import { createRequire as __createRequire } from 'node:module';
import { fileURLToPath as __fileURLToPath } from 'node:url';
const require = __createRequire(import.meta.url);
const __filename = __fileURLToPath(import.meta.url);
const __dirname = __fileURLToPath(new URL('.', import.meta.url));`;

/** Node.js warns about `new Buffer` outside node_modules, and so in the bundle of a clone. */
const BUFFER_CONSTRUCTOR_PLUGIN: Plugin = {
  name: 'buffer-constructor',
  setup(bundler) {
    bundler.onLoad({ filter: /byline\.js$/ }, (file) => ({
      contents: readFileSync(file.path, 'utf8').replaceAll('new Buffer(line', 'Buffer.from(line'),
    }));
  },
};

/**
 * Bundles the used exports of a package into one file, and writes the licences of its contents
 * beside it.
 */
export async function writeDependencyBundle(
  root: string,
  outdir: string,
  builtIn: BundledDependency,
): Promise<void> {
  const outfile = path.join(outdir, dependencyBundleName(builtIn.name));
  const { metafile } = await build({
    absWorkingDir: root,
    stdin: {
      contents: `export { ${builtIn.exports.join(', ')} } from '${builtIn.name}';`,
      resolveDir: root,
    },
    outfile,
    bundle: true,
    minify: true,
    format: 'esm',
    platform: 'node',
    target: 'node24',
    external: [...builtIn.optional],
    loader: { '.node': 'empty' },
    banner: { js: COMMONJS_BANNER },
    plugins: [BUFFER_CONSTRUCTOR_PLUGIN],
    logLevel: 'error',
    metafile: true,
  });
  writeLicences(root, outfile, metafile);
}

/** Writes the licence text of every package in a bundle to a file beside the bundle. */
export function writeLicences(root: string, bundle: string, { inputs }: Metafile): void {
  const folders = new Set(
    Object.keys(inputs).flatMap(
      (input) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(input)?.[0] ?? [],
    ),
  );
  const texts = Array.from(folders, (folder) => {
    const { name, version, license } = JSON.parse(
      readFileSync(path.join(root, folder, 'package.json'), 'utf8'),
    ) as Readonly<Record<string, unknown>>;
    const file = readdirSync(path.join(root, folder)).find((entry) => /^licen[cs]e/i.test(entry));
    const text = file === undefined ? '' : readFileSync(path.join(root, folder, file), 'utf8');
    return `${String(name)} ${String(version)} (${JSON.stringify(license)})\n\n${text.trim()}\n`;
  });
  const text = texts.toSorted().join(`\n${'-'.repeat(72)}\n\n`);
  writeFileSync(bundle.replace(/\.js$/, '-licences.txt'), text);
}
