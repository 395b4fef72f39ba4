import { existsSync } from 'node:fs';
import path from 'node:path';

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
  build: { readonly isNeeded: boolean; readonly command: string | undefined },
): readonly string[] {
  const needs: string[] = [];
  if (!existsSync('package-lock.json') && !existsSync('npm-shrinkwrap.json')) {
    needs.push(
      `${workflow} runs npm ci, which needs package.json and package-lock.json. ` +
        `${existsSync('package.json') ? 'Install' : 'Run npm init -y, install'} Gong with npm ` +
        '(docs/guides/install.md), and commit both files',
    );
  }
  if (build.command !== undefined)
    needs.push(
      `${workflow} builds the store with "${build.command}". This command is a guess: check it, and that the job has the tool`,
    );
  else if (build.isNeeded) needs.push(`add the command that builds the store to ${workflow}`);
  return needs;
}
