import { cpSync, writeFileSync } from 'node:fs';
import { UserError } from '../../lib/user-error.ts';
import {
  SAMPLE_MANIFEST,
  type SampleOptions,
  createSampleRunDirectory,
} from '../../report/testing/sample-run.ts';
import { createRunDir } from '../../results/run-dir.ts';
import { toKnownExitCode } from '../../lib/exit-codes.ts';
import {
  type PerformRunFunction,
  type RunExitAndDirectory,
  resolveRunFlags,
} from '../../experiments/run/run.ts';
import { runTrial } from '../../experiments/hunt/trial.ts';
import type { RunJson } from '../../report/json.ts';
import type { RunFlags } from '../../lib/options/values.ts';

const FAILED_THRESHOLD_RESULT = {
  text: 'p99 < 1ms',
  value: 2e6,
  shown: 'p99 <b>2 ms',
  limit: 1e6,
  unit: 'ns',
  kept: false,
};

interface FakeRunOutcome extends SampleOptions {
  /** The exit code of `gong run`. */
  readonly exit: number;
  /** The target promises no more than stale reads. */
  readonly isWeaker?: boolean;
  /** Ctrl-C arrives during the run. */
  readonly interrupts?: boolean;
}

/** The ways in which a run can end. `unstarted` fails before the run has a directory. */
export const SCRIPTED_OUTCOMES: Readonly<Record<string, FakeRunOutcome>> = {
  pass: { exit: 0 },
  violation: { exit: 1, isStale: true },
  excused: { exit: 1, isStale: true, isWeaker: true },
  excusedButSlow: { exit: 1, isStale: true, isWeaker: true, thresholds: [FAILED_THRESHOLD_RESULT] },
  undecided: { exit: 2 },
  slow: { exit: 3, thresholds: [FAILED_THRESHOLD_RESULT] },
  provedNothing: {
    exit: 5,
    gateFailures: [{ gate: 'enough-read', sentence: '**no** read\n::error::' }],
  },
  crash: { exit: 6 },
  bug: { exit: 70 },
  infrastructure: { exit: 75 },
  unstarted: { exit: 75 },
  interrupted: { exit: 130, interrupts: true },
  interruptedViolation: { exit: 1, isStale: true, interrupts: true },
};

/** Returns the exit code that a scripted run contributes after excuses are applied. */
export function countedExit(script: string): number {
  return { excused: 0, excusedButSlow: 3 }[script] ?? SCRIPTED_OUTCOMES[script]?.exit ?? 0;
}

/** A substitute for real runs that writes run directories with scripted outcomes. */
export class FakeRunPerformer implements Disposable {
  /** The names of the scripts of the next runs. Further runs pass. */
  next: string[] = [];
  /** The runs so far. A task is identified by its results directory. */
  performed: { readonly script: string; readonly task: string }[] = [];
  /** Called before each run, when the files are those that a kill would leave. */
  beforeRun: (() => void | Promise<void>) | undefined;
  readonly #templates = new Map<string, string>();
  readonly #stack = new DisposableStack();

  readonly perform: PerformRunFunction = (request) => this.#performNext(resolveRunFlags(request));

  /** Replaces only the child process of a trial. */
  readonly runTrial: typeof runTrial = (trial, context, signal) => {
    const options = { ...trial.options, allowDocumented: true };
    return runTrial({ ...trial, options }, context, signal, async () => {
      const { exit, directory } = await this.#performNext({
        resultsDir: context.directory,
        allowDocumented: true,
      });
      return { exit, result: { directory } as RunJson, errors: [], seconds: 1 };
    });
  };

  async #performNext(
    flags: Pick<RunFlags, 'resultsDir' | 'seed' | 'allowDocumented'>,
  ): Promise<RunExitAndDirectory> {
    const { resultsDir, seed = '1', allowDocumented = false } = flags;
    await this.beforeRun?.();
    const name = this.next.shift() ?? 'pass';
    const script = SCRIPTED_OUTCOMES[name] ?? { exit: 0 };
    this.performed.push({ script: name, task: resultsDir });
    if (name === 'unstarted') {
      const texts = { what: 'a port is in use', why: 'scripted', fix: 'retry' };
      throw new UserError({ kind: 'infrastructure', code: 'GONG-E031', ...texts });
    }
    const startedAt = new Date();
    const paths = await createRunDir({ resultsDir, suite: 'run', seed, startedAt });
    cpSync(await this.#getOrCreateRunTemplate(name, script), paths.root, { recursive: true });
    const promises = script.isWeaker === true ? 'weaker' : 'linearizable';
    const manifest = {
      ...SAMPLE_MANIFEST,
      startedAt,
      config: { ...SAMPLE_MANIFEST.config, promises },
    };
    writeFileSync(paths.manifest, JSON.stringify(manifest));
    // Only the command's own listener, which is the newest one, sees the signal.
    if (script.interrupts === true) process.listeners('SIGINT').at(-1)?.('SIGINT');
    const exit = allowDocumented ? countedExit(name) : script.exit;
    return { exit: toKnownExitCode(exit), directory: paths.root };
  }

  async #getOrCreateRunTemplate(name: string, script: FakeRunOutcome): Promise<string> {
    const known = this.#templates.get(name);
    if (known !== undefined) return known;
    const outcome = { exit: script.exit, interrupted: script.interrupts === true };
    const { paths } = this.#stack.use(await createSampleRunDirectory({ ...script, outcome }));
    this.#templates.set(name, paths.root);
    return paths.root;
  }

  [Symbol.dispose](): void {
    this.#stack.dispose();
  }
}
