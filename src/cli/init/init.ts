import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline/promises';
import { findConfigs } from '../../experiments/nightly/config/read.ts';
import { optionsToArgs, stringifyOptions } from '../../experiments/nightly/combinations.ts';
import { makeFileWriteError } from '../../results/write-error.ts';
import { EXIT, type ExitCode, toKnownExitCode } from '../../lib/exit-codes.ts';
import { usageError } from '../../lib/failure-message.ts';
import { requireOneOf } from '../../experiments/run/flag-values.ts';
import {
  generateConfigFile,
  type StarterSuiteOptions,
} from '../../experiments/init/config-file.ts';
import { parseRequestTemplate } from '../../experiments/init/request-form.ts';
import { generateTargetFile } from '../../experiments/init/target-file.ts';
import { type CiService, CI_WORKFLOW_TEMPLATES } from '../../experiments/init/workflow.ts';

export interface InitFlags {
  readonly address?: string;
  readonly read?: string;
  readonly write?: string;
  readonly start?: string;
  readonly ci: string;
  readonly yes?: boolean;
  readonly check: boolean;
}

const BASE_PORT_RANGE = { min: 1024, max: 32_767 };

const TARGET_MODULE_FILE_NAME = 'gong-target.ts';
const CONFIG_FILE = 'gong.config.ts';

const CUSTOM_STORE_PRESET = {
  target: `./${TARGET_MODULE_FILE_NAME}`,
  name: 'store',
  workloads: ['rw-register'],
  hint: "Add 'kill' if the store must survive crashes, and 'partition' if it has several nodes.",
} as const;

const ETCD_SUITE_PRESET = {
  target: 'etcd',
  name: 'etcd',
  workloads: ['register', 'append', 'lock'],
  hint: "Without endpoints, Gong starts its own nodes, which also support 'kill' and 'partition'.",
} as const;

const DEFAULT_PROMPT_ANSWERS = {
  address: 'http://127.0.0.1:8080',
  read: 'GET /kv/{key}',
  write: 'PUT /kv/{key} {value}',
} as const;

const SETUP_PROMPTS = {
  address: 'URL of the store?',
  read: 'Request that reads a key?',
  write: 'Request that writes a key?',
} as const;

/** `gong init`: writes the files for nightly tests and returns the exit code of a first run. */
export async function runInitCommand(flags: InitFlags): Promise<ExitCode> {
  const services = Object.keys(CI_WORKFLOW_TEMPLATES) as CiService[];
  const ci = flags.ci === 'none' ? undefined : requireOneOf('--ci', flags.ci, services);
  const answered = await collectSetupAnswers(flags).catch((error: unknown) => {
    // The user pressed Ctrl-C, or the input ended.
    if (error instanceof Error && error.name === 'AbortError') return undefined;
    throw error;
  });
  if (answered === undefined) {
    process.stderr.write('\nnothing was written\n');
    return EXIT.interrupted;
  }
  const { address, read, write, isEtcdStore } = answered;
  const options = buildStoreRunOptions(address, flags.start);
  const suite = { ...(isEtcdStore ? ETCD_SUITE_PRESET : CUSTOM_STORE_PRESET), options };
  const workflow = ci && CI_WORKFLOW_TEMPLATES[ci];
  const store = {
    read: parseRequestTemplate('--read', read),
    write: parseRequestTemplate('--write', write),
    start: flags.start,
  };
  // A new gong.config.ts would take precedence over a configuration in any other format.
  const [existing] = findConfigs();
  const files = [
    ...(isEtcdStore ? [] : [{ path: TARGET_MODULE_FILE_NAME, text: generateTargetFile(store) }]),
    ...(existing === undefined ? [{ path: CONFIG_FILE, text: generateConfigFile(suite) }] : []),
    ...(workflow === undefined ? [] : [workflow]),
  ];
  if (isEtcdStore) process.stdout.write(`found etcd at ${address}\n`);
  for (const file of files) process.stdout.write(`${writeIfAbsent(file.path, file.text)}\n`);
  if (existing !== undefined) process.stdout.write(formatExistingConfigWarning(existing, suite));
  if (workflow !== undefined && 'note' in workflow) process.stdout.write(`${workflow.note}\n`);
  if (!flags.check) return EXIT.pass;
  process.stdout.write('\nstarting a first run of 10 s:\n');
  return runFirstTest(suite);
}

function formatExistingConfigWarning(file: string, initial: StarterSuiteOptions): string {
  const { target, name, options, workloads } = initial;
  const suite = JSON.stringify({ targets: [{ target, name, options }], workloads });
  return (
    `kept ${file} (already exists)\nwarning: no suite was added. To test this store, add a ` +
    `suite like this to ${file}:\n  ${suite}\n`
  );
}

interface SetupAnswers extends Record<keyof typeof DEFAULT_PROMPT_ANSWERS, string> {
  readonly isEtcdStore: boolean;
}

/** Takes each setting from its flag, otherwise from a prompt, otherwise from the default. */
async function collectSetupAnswers(flags: InitFlags): Promise<SetupAnswers> {
  const isInteractive = flags.yes !== true && process.stdin.isTTY;
  using terminal = isInteractive
    ? createInterface({ input: process.stdin, output: process.stderr })
    : undefined;
  const prompt = async (name: keyof typeof DEFAULT_PROMPT_ANSWERS): Promise<string | undefined> => {
    if (flags[name] !== undefined || terminal === undefined) return flags[name];
    const answer = await terminal.question(
      `${SETUP_PROMPTS[name]} [${DEFAULT_PROMPT_ANSWERS[name]}] `,
    );
    return answer.trim() === '' ? undefined : answer.trim();
  };
  const address = await prompt('address');
  // A user who passes these flags has a custom store, so etcd detection is skipped.
  const isKnown = [flags.start, flags.read, flags.write].some((flag) => flag !== undefined);
  // Only an address that the user gave is probed, never the default.
  if (address !== undefined && !isKnown && (await isEtcd(address))) {
    return { ...DEFAULT_PROMPT_ANSWERS, address, isEtcdStore: true };
  }
  return {
    address: address ?? DEFAULT_PROMPT_ANSWERS.address,
    read: (await prompt('read')) ?? DEFAULT_PROMPT_ANSWERS.read,
    write: (await prompt('write')) ?? DEFAULT_PROMPT_ANSWERS.write,
    isEtcdStore: false,
  };
}

/** Returns the run options. A store that Gong starts itself has a single node. */
function buildStoreRunOptions(
  address: string,
  start: string | undefined,
): Record<string, string | number> {
  if (!/^https?:\/\//.test(address) || !URL.canParse(address)) {
    throw usageError({
      code: 'GONG-E387',
      what: `--address ${address} is not an HTTP URL`,
      why: 'gong init generates targets only for HTTP stores',
      fix: `for example --address ${DEFAULT_PROMPT_ANSWERS.address}; for other protocols see docs/guides/own-store.md`,
    });
  }
  if (start === undefined) return { endpoints: address.replace(/\/+$/, '') };
  if (start.includes('{port}')) return { nodes: 1 };
  const port = Number(new URL(address).port || 80);
  if (port <= BASE_PORT_RANGE.min || port > BASE_PORT_RANGE.max) {
    throw usageError({
      code: 'GONG-E387',
      what: `Gong cannot start a store on port ${port}`,
      why: `the port must be between ${BASE_PORT_RANGE.min + 1} and ${BASE_PORT_RANGE.max}`,
      fix: "let Gong choose the port: --start './my-store --port {port}'",
    });
  }
  // The client port of the first node is the base port plus one.
  return { nodes: 1, basePort: port - 1 };
}

function writeIfAbsent(file: string, text: string): string {
  try {
    mkdirSync(path.dirname(file), { recursive: true });
    writeFileSync(file, text, { flag: 'wx' });
    return `wrote ${file}`;
  } catch (cause) {
    const isThere = cause instanceof Error && 'code' in cause && cause.code === 'EEXIST';
    if (isThere) return `kept ${file} (already exists)`;
    throw makeFileWriteError(file, cause);
  }
}

async function runFirstTest({
  target,
  workloads,
  options,
}: StarterSuiteOptions): Promise<ExitCode> {
  const args = optionsToArgs(stringifyOptions(options));
  const [, entryPoint = ''] = process.argv;
  const run = ['run', '--target', target, '--workload', workloads[0], ...args, '--duration', '10s'];
  const child = spawn(process.execPath, [entryPoint, ...run], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
  // Ctrl-C in a terminal also reaches the child, which shuts down cleanly.
  const wait = (): void => {};
  process.on('SIGINT', wait);
  const [code] = (await once(child, 'exit')) as [number | null];
  process.off('SIGINT', wait);
  return toKnownExitCode(code);
}

const ETCD_PROBE_TIMEOUT_MS = 2000;

/** Returns true if etcd responds at the address. etcd serves `/version` without authentication. */
async function isEtcd(address: string): Promise<boolean> {
  try {
    const signal = AbortSignal.timeout(ETCD_PROBE_TIMEOUT_MS);
    // Redirects are not followed, so that only the given server is contacted.
    const response = await fetch(new URL('/version', address), { signal, redirect: 'manual' });
    const answer: unknown = await response.json();
    return typeof answer === 'object' && answer !== null && 'etcdserver' in answer;
  } catch {
    return false;
  }
}
