import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { NightlyResult } from '../../experiments/nightly/result.ts';
import {
  type ProcessResult,
  requireJsonResult,
  runShellScript,
  type StartedProcess,
  startProcess,
} from './gong.ts';
import { STORES_DIR } from './own-stores.ts';
import { must } from './scenario.ts';
import { installTarball } from './tarball.ts';

const INSTALLED_PROGRAM = 'node_modules/gong/src/cli/gong.mjs';
/** The only file that the generated workflow preserves between nights. */
const LOG_FILE = 'results/nights/log.jsonl';

/** A user's project with the installed tarball and, in `stores`, a copy of the test stores. */
export class NightlyProject {
  readonly home: string;
  readonly #options: { readonly id: string; readonly cwd: string; readonly env: NodeJS.ProcessEnv };

  private constructor(home: string, id: string, env: NodeJS.ProcessEnv) {
    this.home = home;
    this.#options = { id, cwd: home, env };
  }

  /** @param flags - the flags of `gong init` that describe the store */
  static async create(
    home: string,
    flags: readonly string[],
    { id, env = {} }: { readonly id: string; readonly env?: NodeJS.ProcessEnv },
  ): Promise<NightlyProject> {
    const project = new NightlyProject(home, id, env);
    cpSync(STORES_DIR, path.join(home, 'stores'), { recursive: true });
    project.write('package.json', '{"type":"module"}');
    await project.shell(`cp -al '${await installTarball(id)}' .`);
    const args = [INSTALLED_PROGRAM, 'init', '--yes', '--no-check', '--ci', 'github', ...flags];
    await startProcess(args, { ...project.#options, exit: 0 }).ended;
    return project;
  }

  shell(script: string): Promise<ProcessResult> {
    return runShellScript(script, this.home, this.#options.id, this.#options.env);
  }

  read(file: string): string {
    return readFileSync(path.join(this.home, file), 'utf8');
  }

  write(file: string, text: string): void {
    mkdirSync(path.dirname(path.join(this.home, file)), { recursive: true });
    writeFileSync(path.join(this.home, file), text);
  }

  edit(file: string, pattern: string | RegExp, replacement: string): void {
    const text = this.read(file);
    const edited = text.replace(pattern, replacement);
    must(edited !== text, `${file} lacks ${String(pattern)}`);
    this.write(file, edited);
  }

  start(...args: readonly string[]): StartedProcess {
    return startProcess([INSTALLED_PROGRAM, ...args, '--json'], this.#options);
  }

  async run(...args: readonly string[]): Promise<NightlyResult> {
    const ended = await this.start(...args).ended;
    requireJsonResult(ended);
    return JSON.parse(ended.stdout);
  }

  /** Runs a night as the generated workflow does: of the earlier results, only the log exists. */
  async runNight(budget: string): Promise<NightlyResult> {
    const log = await Promise.try(() => this.read(LOG_FILE)).catch(() => undefined);
    rmSync(path.join(this.home, 'results'), { recursive: true, force: true });
    if (log !== undefined) this.write(LOG_FILE, log);
    return this.run('nightly', '--budget', budget);
  }
}

export function describeNight({
  exit,
  seconds,
  findings,
  absentFindings = [],
  hunts = [],
  reasons,
}: NightlyResult): string {
  return [
    `exit ${exit} after ${seconds} s`,
    ...hunts.map((one) => `hunted ${one.seconds} s, ${JSON.stringify(one.trials)}`),
    ...[...findings, ...absentFindings].map(({ state, name }) => `${state} ${name}`),
    ...(findings.length === 0 ? reasons.map(({ text }) => text) : []),
  ].join('; ');
}
