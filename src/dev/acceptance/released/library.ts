import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { startProcess, createTempDirectory } from '../gong.ts';
import { must } from '../scenario.ts';
import { ENTRY_POINTS } from '../surface.ts';
import type { ReleaseKitTestContext } from './kit.ts';

/** Runs `programs/library.ts` of a kit, and returns the JSON object that it prints. */
export async function runLibraryProgram({
  kit,
  root,
  id,
}: ReleaseKitTestContext): Promise<Readonly<Record<string, unknown>>> {
  await using directory = await createTempDirectory();
  const cwd = path.join(directory.path, 'programs');
  cpSync(path.join(kit, 'programs'), cwd, { recursive: true });
  installSources(root, directory.path);
  const { code, stdout, stderr } = await startProcess(['library.ts'], { id, cwd }).ended;
  must(code === 0, `library.ts: exit ${code}\n${stderr}`);
  return JSON.parse(stdout);
}

/** Installs the sources of a checkout as the package `gong`. The scenario `package` tests the built package. */
function installSources(root: string, directory: string): void {
  const home = path.join(directory, 'node_modules/gong');
  mkdirSync(home, { recursive: true });
  const exports = Object.entries(ENTRY_POINTS).map(([name, file]) => {
    const subpath = name.replace('gong/', './');
    const source = pathToFileURL(path.join(root, file)).href;
    writeFileSync(path.join(home, `${subpath}.mjs`), `export * from '${source}';\n`);
    return [subpath, `${subpath}.mjs`];
  });
  const manifest = { name: 'gong', exports: Object.fromEntries(exports) };
  writeFileSync(path.join(home, 'package.json'), JSON.stringify(manifest));
}
