import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { makeFileWriteError } from '../../results/write-error.ts';
import { findRepositoryPrefix, queryGit } from '../nightly/commit.ts';

/** Where the project lies in its repository. */
export interface ProjectLayout {
  /** The path of the project below the root, with a final slash; empty at the root. */
  readonly prefix: string;
  /** The path of npm's lock file below the root; undefined if there is none. */
  readonly lockFile: string | undefined;
}

const LOCK_FILES = ['npm-shrinkwrap.json', 'package-lock.json'];
const IGNORE_FILE = '.gitignore';

/** Turns a path below the root of the repository into one from the working directory. */
export function locateFromProject({ prefix }: Pick<ProjectLayout, 'prefix'>, file: string): string {
  return path.relative(`/${prefix}`, `/${file}`);
}

/** The lock file of a workspace is in a folder above the project. */
export async function readProjectLayout(): Promise<ProjectLayout> {
  const prefix = await findRepositoryPrefix();
  const lockFile = prefix
    .split('/')
    .flatMap((_, i, names) => LOCK_FILES.map((name) => path.join(...names.slice(0, -1 - i), name)))
    .find((file) => existsSync(locateFromProject({ prefix }, file)));
  return { prefix, lockFile };
}

/**
 * Keeps the results out of git, and returns a line for the user unless git already ignores them.
 *
 * @throws UserError (`infrastructure`, GONG-E041)
 */
export async function ignoreResults(): Promise<string | undefined> {
  if ((await queryGit('.', 'check-ignore', '--no-index', 'results/nights')) !== undefined)
    return undefined;
  try {
    const text = existsSync(IGNORE_FILE) ? readFileSync(IGNORE_FILE, 'utf8') : '';
    // Outside a repository, git cannot tell.
    if (/^!?\/?results\/?\s*$/m.test(text)) return undefined;
    // Without the first slash, the pattern would hide source folders of that name too.
    appendFileSync(IGNORE_FILE, `${/[^\n]$/.test(text) ? '\n' : ''}/results/\n`);
  } catch (cause) {
    throw makeFileWriteError(IGNORE_FILE, cause);
  }
  return `added /results/ to ${IGNORE_FILE}`;
}

/** The file that identifies each build tool, and the usual command of that tool. */
const BUILD_COMMANDS: readonly (readonly [file: string, command: string])[] = [
  ['go.mod', 'go build .'],
  ['Cargo.toml', 'cargo build --release'],
  ['pom.xml', 'mvn --batch-mode package -DskipTests'],
  ['gradlew', './gradlew assemble'],
  ['Makefile', 'make'],
  ['package.json', 'npm run build --if-present'],
];

/**
 * Guesses the command that builds the store in the working directory.
 *
 * @param start - the value of `--start`
 */
export function guessBuildCommand(start: string): string | undefined {
  const [file, command] = BUILD_COMMANDS.find(([name]) => existsSync(name)) ?? [];
  const program = /^\s*(\.\/[\w./-]+)(?<!\.sh)(?:\s|$)/.exec(start)?.[1];
  if (file !== 'go.mod' || program === undefined) return command;
  const main = `./cmd/${path.basename(program)}`;
  return `go build -o ${program} ${existsSync(main) ? main : '.'}`;
}

/** Lists the steps without which the generated workflow would fail. */
export function listWorkflowNeeds(
  workflow: string,
  layout: ProjectLayout,
  build: { readonly isNeeded: boolean; readonly command: string | undefined },
): readonly string[] {
  const needs: string[] = [];
  const lockFile = layout.lockFile && locateFromProject(layout, layout.lockFile);
  if (lockFile === undefined) {
    needs.push(
      `${workflow} runs npm ci, which needs package.json and package-lock.json. ` +
        `${existsSync('package.json') ? 'Install' : 'Run npm init -y, install'} Gong with npm ` +
        '(docs/guides/install.md), and commit both files',
    );
  } else needs.push(...listPackageNeeds(workflow, lockFile));
  if (build.command !== undefined)
    needs.push(
      `${workflow} builds the store with "${build.command}". This command is a guess: check it, and that the job has the tool`,
    );
  else if (build.isNeeded) needs.push(`add the command that builds the store to ${workflow}`);
  return needs;
}

function listPackageNeeds(workflow: string, lockFile: string): readonly string[] {
  const entry = /"node_modules\/gong":\s*\{[^{}]*/.exec(readFileSync(lockFile, 'utf8'))?.[0];
  if (entry === undefined)
    return [
      `${workflow} runs Gong, but ${lockFile} lacks it. Install Gong with npm (docs/guides/install.md)`,
    ];
  const [, file, folder] = /"resolved":\s*"(?:file:([^"]+)|([^":]+))"/.exec(entry) ?? [];
  const source = file ?? folder;
  if (source === undefined) return [];
  return [
    source.startsWith('..') || path.isAbsolute(source)
      ? `${lockFile} installs Gong from ${source}, which a runner lacks. Move Gong's tarball into the project, install it again and commit it`
      : `commit ${source}, from which ${workflow} installs Gong`,
  ];
}
