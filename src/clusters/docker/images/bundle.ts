import { realpathSync } from 'node:fs';
import { findPackageJSON } from 'node:module';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { defined } from '../../../lib/assert.ts';

/**
 * Bundles a program into one module that needs only Node. The output does not depend on the install
 * location or the working directory.
 */
export async function bundleProgram(source: URL): Promise<string> {
  const file = realpathSync(fileURLToPath(source));
  const { root } = path.parse(file);
  const own = path.dirname(findPackageJSON(pathToFileURL(file)) ?? file);
  const { outputFiles, metafile } = await build({
    entryPoints: [file],
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: `node${process.versions.node}`,
    write: false,
    metafile: true,
    logLevel: 'silent',
    // esbuild writes source paths into the bundle relative to this directory.
    absWorkingDir: root,
    // CommonJS packages load Node's modules with `require`.
    banner: {
      js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);",
    },
  });
  let { text } = defined(outputFiles[0], 'esbuild produced no output file');
  for (const name of Object.keys(metafile.inputs)) {
    text = text.replaceAll(name, () => portableSourceName(own, root + name));
  }
  return text;
}

/** Returns a source path that is independent of where packages are installed. */
function portableSourceName(directory: string, file: string): string {
  const [, inPackage] = /^.*\/(node_modules\/.*)$/.exec(file) ?? [];
  return inPackage ?? path.relative(directory, file);
}
