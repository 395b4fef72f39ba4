import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';

/** The page's own program and its looks, as texts. */
export interface PageBundle {
  readonly script: string;
  readonly style: string;
}

let made: Promise<PageBundle> | undefined;

/** Made on first use in a clone, which runs its sources; the published package has it inside (src/dev/build). */
export async function pageBundle(): Promise<PageBundle> {
  made ??= bundlePage();
  return made;
}

async function bundlePage(): Promise<PageBundle> {
  const { build } = await import('esbuild');
  const entry = fileURLToPath(new URL('../browser/main.ts', import.meta.url));
  const style = fileURLToPath(new URL('../browser/style.css', import.meta.url));
  const { outputFiles } = await build({
    entryPoints: { page: entry, style },
    outdir: 'out',
    bundle: true,
    minify: true,
    write: false,
    format: 'iife',
    target: ['chrome109', 'firefox115', 'safari16'],
    // Not the project's own: it is about Node.
    tsconfigRaw: {},
    legalComments: 'none',
    logLevel: 'error',
  });
  const textOf = (ending: string): string =>
    outputFiles.find(({ path }) => path.endsWith(ending))?.text ?? '';
  // Copies of the charts' library carry its licence.
  const licence = await readFile(
    fileURLToPath(new URL('../../../node_modules/uplot/LICENSE', import.meta.url)),
    'utf8',
  );
  return {
    script: `/* uPlot: ${licence.trim()} */\n${textOf('page.js')}`,
    style: textOf('style.css'),
  };
}
