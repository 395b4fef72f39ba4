import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { isModulePath } from '../../lib/module-path.ts';
import type { GivenOptions } from '../../lib/options/values.ts';
import type { ReplayOptions } from '../../plan/replay-file.ts';
import { listWorkloadFiles } from '../run/check-terms.ts';
import type { Repository } from './clone.ts';
import type { BisectionRange } from './search.ts';

/** Where and how the replay runs at one commit. */
export interface ReplaySetting {
  readonly directory: string;
  /** Replace the paths in the replay file. */
  readonly options: Pick<GivenOptions, 'target' | 'compose'>;
}

interface Places {
  readonly source: Repository;
  readonly clone: Repository;
  /** The user's working directory. */
  readonly project: string;
}

/**
 * Reads the files that a replay names, while the clone is at the bad end. The returned function provides
 * them at the commit that is checked out.
 *
 * The workload, the faults and the known violations define the test, so every commit gets those of the
 * bad end. The target file and the Compose files say how to start one version of the store. A commit
 * therefore uses its own, under their older names, and borrows only files that the good end lacks too.
 * If a borrowed file causes the finding, the good end fails, and no commit is blamed.
 */
export async function collectTestFiles(
  { target, compose = [], workload = '', expect }: ReplayOptions,
  faultKinds: readonly string[],
  { source, clone, project }: Places,
  { good, bad }: BisectionRange,
): Promise<(commit: string) => Promise<ReplaySetting>> {
  const toName = (file: string): string => path.relative(source.root, path.resolve(project, file));
  const inClone = (name: string): string => path.join(clone.root, name);
  const isInside = (name: string): boolean => name.split(path.sep)[0] !== '..';
  const read = (files: readonly string[]): ReadonlyMap<string, Buffer> =>
    new Map(
      files.map(toName).flatMap((name) => {
        // A file that was never committed exists only in the user's checkout.
        const { root } = existsSync(inClone(name)) ? clone : source;
        return listWorkloadFiles(path.join(root, name))
          .filter((file) => isInside(path.relative(root, file)))
          .map((file) => [path.relative(root, file), readFileSync(file)] as const);
      }),
    );
  const targets = target !== undefined && isModulePath(target) ? [target] : [];
  const composeFiles = [compose].flat();
  const modules = [...workload.split(','), ...faultKinds].filter(isModulePath);
  const fixed = read([...modules, ...(expect ? [expect] : [])]);
  const ofGoodEnd = new Set((await clone.git(['ls-tree', '-rz', '--name-only', good])).split('\0'));
  const lent = [...read([...targets, ...composeFiles])].filter(([name]) => !ofGoodEnd.has(name));

  return async (commit) => {
    const diff = await clone.git(['diff-tree', '-r', '-z', '-M', '--diff-filter=R', bad, commit]);
    const renames = new Map(
      Array.from(diff.matchAll(/[^\0]+\0([^\0]+)\0([^\0]+)/g), ([, now = '', then = '']) => [
        now,
        then,
      ]),
    );
    const hasFolder = (await clone.git(['ls-tree', commit, '--', toName('.') || '.'])) !== '';
    const prefix = hasFolder ? toName('.') : findOlderPrefix(toName('.'), renames);
    const move = (name: string): string => path.join(prefix, path.relative(toName('.'), name));
    const write = (name: string, content: Buffer): void => {
      mkdirSync(path.dirname(inClone(name)), { recursive: true });
      // The commit may have a link here.
      rmSync(inClone(name), { force: true, recursive: true });
      writeFileSync(inClone(name), content);
    };
    const locate = (file: string): string => {
      const name = toName(file);
      return isInside(name)
        ? inClone(renames.get(name) ?? move(name))
        : path.resolve(project, file);
    };
    for (const [name, content] of fixed) write(move(name), content);
    for (const [name, content] of lent)
      if (!existsSync(inClone(move(name))) && !renames.has(name)) write(move(name), content);
    mkdirSync(inClone(prefix), { recursive: true });
    const options = {
      ...(targets[0] !== undefined && { target: locate(targets[0]) }),
      ...(composeFiles.length > 0 && { compose: composeFiles.map(locate) }),
    };
    return { directory: inClone(prefix), options };
  };
}

/** Follows a project whose whole folder has moved. */
function findOlderPrefix(prefix: string, renames: ReadonlyMap<string, string>): string {
  const candidates = [...renames].flatMap(([now, then]) => {
    const rest = now.slice(prefix.length);
    const isMoved = now.startsWith(`${prefix}/`) && `/${then}`.endsWith(rest);
    return isMoved ? [`/${then}`.slice(1, -rest.length)] : [];
  });
  return candidates[0] ?? prefix;
}
