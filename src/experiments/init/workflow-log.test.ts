/** Follows the log through the jobs of the generated workflows. A stand-in for Gong adds one line to it. */
import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { changeFiles } from '../../dev/testing/scratch-repository.ts';
import { CI_WORKFLOW_TEMPLATES } from './workflow.ts';

const PREFIX = "services/the store's code/";
const INPUTS = { budgetMinutes: 20, usesNamespaces: false, prefix: PREFIX };
const WEBHOOK = 'https://chat.example.com/hook';
const PROGRAMS = {
  npm: '',
  npx: `mkdir -p results/nights; echo "$LINE" >> results/nights/log.jsonl; printf %s "$GONG_DIGEST_WEBHOOK" > webhook`,
  // The arguments are `run list --workflow NAME --branch BRANCH` or `run download ID --name NAME --dir DIR`.
  gh: `if [ "$2" = list ]; then ls -r "$ARTIFACTS/$6"; else mkdir -p "$7" && cp "$ARTIFACTS"/*/"$3/$5" "$7/log.jsonl"; fi`,
};

interface JobRequest {
  /** For a quick job, the branch that it would be merged into. */
  readonly branch?: string;
  readonly isQuick?: boolean;
  readonly run?: number;
  readonly attempt?: number;
}

abstract class Service {
  readonly caches = new Map<string, string>();
  protected readonly root: string;

  constructor() {
    const project = new ScratchProject();
    onTestFinished(() => project[Symbol.dispose]());
    this.root = project.root;
    for (const [name, script] of Object.entries(PROGRAMS))
      chmodSync(project.write(name, `#!/bin/sh\n${script}\n`), 0o755);
  }

  /** Returns the name that a job shares with the jobs that it waits for. */
  abstract findQueue(branch: string): string | undefined;
  protected abstract perform(line: string, checkout: string, request: JobRequest): void;

  /** Runs a job in a new checkout, and returns what Gong has seen. */
  run(line: string, request: JobRequest = {}) {
    const checkout = mkdtempSync(path.join(this.root, 'checkout-'));
    mkdirSync(path.join(checkout, PREFIX), { recursive: true });
    this.perform(line, checkout, request);
    const read = (file: string): string => readFileSync(path.join(checkout, PREFIX, file), 'utf8');
    return { log: read('results/nights/log.jsonl').trim().split('\n'), webhook: read('webhook') };
  }

  protected shell(script: string, cwd: string, variables: NodeJS.ProcessEnv): void {
    const env = { PATH: `${this.root}:${process.env['PATH']}`, ...variables };
    execFileSync('sh', ['-ec', script], { cwd, env, stdio: 'pipe' });
  }
}

interface Step {
  readonly uses?: string;
  readonly run?: string;
  readonly if?: string;
  readonly env?: object;
  readonly with?: Readonly<Record<'path' | 'key' | 'restore-keys' | 'name', string>>;
}

/** Its caches cannot be overwritten, and the newest one with a prefix is restored. */
class Github extends Service {
  #runs = 0;

  #read(branch: string, { isQuick = false, run = 0, attempt = 1 }: JobRequest = {}) {
    const context: Record<string, unknown> = {
      'github.ref': isQuick ? 'refs/pull/1/merge' : `refs/heads/${branch}`,
      'github.ref_name': isQuick ? '1/merge' : branch,
      'github.base_ref': isQuick ? branch : '',
      'github.run_id': run,
      'github.run_attempt': attempt,
      'secrets.GONG_DIGEST_WEBHOOK': WEBHOOK,
    };
    const text = CI_WORKFLOW_TEMPLATES.github.generate(INPUTS);
    return parse(text.replaceAll(/\$\{\{ (\S+) \}\}/g, (_, name) => String(context[name])));
  }

  findQueue(branch: string): string | undefined {
    const { concurrency } = this.#read(branch, { run: ++this.#runs }).jobs.night;
    return concurrency?.['cancel-in-progress'] === true ? undefined : concurrency?.group;
  }

  protected perform(line: string, checkout: string, request: JobRequest): void {
    const { branch = 'main', isQuick, run = ++this.#runs } = request;
    const { jobs, defaults } = this.#read(branch, { ...request, run });
    const artifacts = path.join(this.root, 'artifacts');
    let restored: string | undefined;
    for (const step of jobs[isQuick === true ? 'quick' : 'night'].steps as readonly Step[]) {
      const { path: file = '', key = '', 'restore-keys': start = key, name } = step.with ?? {};
      const read = (): string => readFileSync(path.join(checkout, file), 'utf8');
      if (step.uses?.includes('cache/restore')) {
        const newest = [...this.caches].findLast(([one]) => one.startsWith(start));
        restored = this.caches.get(key) ?? newest?.[1];
        if (restored !== undefined) changeFiles(checkout, { [file]: restored });
      } else if (step.uses?.includes('cache/save')) {
        if (!this.caches.has(key)) this.caches.set(key, read());
      } else if (step.uses?.includes('upload') && existsSync(path.join(checkout, file))) {
        changeFiles(artifacts, { [`${branch}/${run}/${name}`]: read() });
      } else if (step.run && !(step.if?.includes('cache-matched-key') && restored)) {
        const cwd = path.join(checkout, defaults.run['working-directory']);
        this.shell(step.run, cwd, { ...step.env, LINE: line, ARTIFACTS: artifacts });
      }
    }
  }
}

/** Every job gets the variables of the project, and overwrites its cache. */
class Gitlab extends Service {
  #read(branch: string, isQuick = false) {
    const text = CI_WORKFLOW_TEMPLATES.gitlab
      .generate(INPUTS)
      .replaceAll('$CI_COMMIT_REF_SLUG', isQuick ? 'feature' : branch)
      .replaceAll('$CI_DEFAULT_BRANCH', 'main');
    const jobs = parseAllDocuments(text).at(-1)?.toJS();
    return jobs[Object.keys(jobs).find((name) => name.endsWith(isQuick ? 'quick' : 'night')) ?? ''];
  }

  findQueue(branch: string): string | undefined {
    return this.#read(branch).resource_group;
  }

  protected perform(line: string, checkout: string, { branch = 'main', isQuick }: JobRequest) {
    const { cache, script } = this.#read(branch, isQuick);
    const [file, restored] = [cache.paths[0], this.caches.get(cache.key)];
    if (restored !== undefined) changeFiles(checkout, { [file]: restored });
    this.shell(script.join('\n'), checkout, { LINE: line, GONG_DIGEST_WEBHOOK: WEBHOOK });
    if (cache.policy !== 'pull')
      this.caches.set(cache.key, readFileSync(path.join(checkout, file), 'utf8'));
  }
}

describe.each([
  ['GitHub', Github],
  ['GitLab', Gitlab],
])('on %s', (_name, Ci) => {
  test('overlapping jobs of one branch take turns, and those of two branches do not wait', () => {
    const ci = new Ci();
    const [first, second, other] = ['main', 'main', 'release'].map((one) => ci.findQueue(one));
    expect(first).toEqual(expect.any(String));
    expect([second === first, other === first]).toEqual([true, false]);
  });

  test("each branch has its own log, even if another branch's name starts with its own", () => {
    const ci = new Ci();
    ci.run('a');
    expect(ci.run('b', { branch: 'main-2' }).log).toEqual(['b']);
    expect(ci.run('c').log).toEqual(['a', 'c']);
  });

  test('an old job that runs again gets the latest log, and loses no line of it', () => {
    const ci = new Ci();
    for (const line of ['a', 'b']) ci.run(line);
    ci.run('a again', { run: 1, attempt: 2 });
    expect(ci.run('c').log).toEqual(['a', 'b', 'a again', 'c']);
  });

  test('a pull request reads the log of the main branch, and does not change it', () => {
    const ci = new Ci();
    ci.run('a');
    expect(ci.run('quick', { isQuick: true }).log).toEqual(['a', 'quick']);
    expect(ci.run('b').log).toEqual(['a', 'b']);
  });

  test('only the nightly job gets the webhook of the digest', () => {
    const ci = new Ci();
    expect([ci.run('a').webhook, ci.run('b', { isQuick: true }).webhook]).toEqual([WEBHOOK, '']);
  });
});

test('after GitHub has evicted the caches, the log comes from the latest artifact of the branch', () => {
  const ci = new Github();
  for (const line of ['a', 'b']) ci.run(line);
  ci.run('other', { branch: 'release' });
  ci.caches.clear();
  expect(ci.run('quick', { isQuick: true }).log).toEqual(['a', 'b', 'quick']);
  expect(ci.run('c').log).toEqual(['a', 'b', 'c']);
});

test('every job has the history, by which Gong tells an old commit from a fix', () => {
  const { jobs } = parse(CI_WORKFLOW_TEMPLATES.github.generate(INPUTS));
  for (const { steps } of [jobs.quick, jobs.night]) expect(steps[0].with['fetch-depth']).toBe(0);
  expect(CI_WORKFLOW_TEMPLATES.gitlab.generate(INPUTS)).toContain("GIT_DEPTH: '0'");
});
