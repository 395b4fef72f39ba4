import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';

export interface BundledScriptAndStyle {
  readonly script: string;
  readonly style: string;
}

let made: Promise<BundledScriptAndStyle> | undefined;

/** A clone builds the bundle on first use. The published package includes it (src/dev/build). */
export async function cachedPageBundle(): Promise<BundledScriptAndStyle> {
  made ??= buildPageBundle();
  return made;
}

async function buildPageBundle(): Promise<BundledScriptAndStyle> {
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
    // The project's tsconfig targets Node and must not apply here.
    tsconfigRaw: {},
    legalComments: 'none',
    logLevel: 'error',
  });
  const textOf = (ending: string): string =>
    outputFiles.find(({ path }) => path.endsWith(ending))?.text ?? '';
  // Every copy of the chart library must include its licence.
  const licence = await readFile(
    fileURLToPath(new URL('../../../node_modules/uplot/LICENSE', import.meta.url)),
    'utf8',
  );
  return {
    script: `/* uPlot: ${licence.trim()} */\n${textOf('page.js')}`,
    style: textOf('style.css'),
  };
}
