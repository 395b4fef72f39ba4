import { cpSync, mkdirSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { startProcess, createTempDirectory } from '../gong.ts';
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
  mkdirSync(path.join(cwd, 'node_modules'));
  symlinkSync(root, path.join(cwd, 'node_modules/gong'));
  const { stdout } = await startProcess(['library.ts'], { id, cwd, exit: 0 }).ended;
  return JSON.parse(stdout);
}
