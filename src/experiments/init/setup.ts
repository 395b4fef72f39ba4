/** Derives the target and the suite of `gong init` from its options and prompts. */
import type { Interface } from 'node:readline/promises';
import type { StarterSuiteOptions } from './config-file.ts';
import { parseRequestTemplate, parseStatusTemplate } from './request-form.ts';
import {
  buildStarterSuite,
  DEFAULT_STORE_ADDRESS,
  DRAWN_FAULTS_HINT,
  guessSurvivedFaults,
  type PlacementFlags,
  resolvePlacement,
} from './suite.ts';
import { parseUsesFlag } from './servers.ts';
import { usageError } from '../../lib/failure-message.ts';
import { isTargetFileSpecifier } from '../../targets/file/load.ts';
import { findInCatalog, splitVersion } from '../../targets/install/catalog.ts';
import { DEFAULT_RUN_FLAGS } from '../../lib/options/values.ts';
import { generateTargetFile } from './target-file.ts';
import { type ExperimentControl, sendText } from '../control.ts';
import { planSoleWorkload } from '../../plan/run-plan.ts';

export interface InitFlags extends PlacementFlags {
  readonly address?: string;
  readonly read?: string;
  readonly write?: string;
  readonly status?: string;
  readonly uses?: string;
  readonly target?: string;
  readonly workload?: string;
  readonly ci: string;
  readonly yes?: boolean;
  readonly check: boolean;
}

type OpenPrompt = () => Interface | undefined;

const SHARED_DATABASE_NOTE = `note: --start names no peers, so the nodes must share a database. To let Gong start the
database and disturb its links, add --uses, as in --uses postgres,redis
`;

const DEFAULT_PROMPT_ANSWERS = {
  address: DEFAULT_STORE_ADDRESS,
  read: 'GET /kv/{key}',
  write: 'PUT /kv/{key} {value}',
} as const;

const SETUP_PROMPTS = {
  address: 'URL of the store?',
  read: 'Request that reads a key?',
  write: 'Request that writes a key?',
} as const;

interface Setup {
  readonly suite: StarterSuiteOptions;
  /** The generated target file, unless the store needs none. */
  readonly targetText: string | undefined;
  /** The command that starts a node, or an empty text if a target file has it. */
  readonly start: string | undefined;
  /** The built-in targets that Gong starts. */
  readonly programs: readonly string[];
}

/** Returns undefined if the user aborts the prompts. */
export async function setUpNewTarget(
  flags: InitFlags,
  control: ExperimentControl,
  openPrompt: OpenPrompt | undefined,
): Promise<Setup | undefined> {
  if (flags.workload !== undefined)
    throw conflictError(
      '--workload needs --target',
      'a generated target file has only reads and writes',
    );
  const { start } = flags;
  const servers = parseUsesFlag(flags.uses, start);
  // This rejects wrong options before the user answers questions, one of which is the address.
  const { isEtcd: hasEtcdImage = false } = await resolvePlacement(
    flags,
    flags.address ?? DEFAULT_STORE_ADDRESS,
  );
  const answered = await collectSetupAnswers(flags, hasEtcdImage, openPrompt).catch(
    (error: unknown) => {
      // The user pressed Ctrl-C, or the input ended.
      if (error instanceof Error && error.name === 'AbortError') return undefined;
      throw error;
    },
  );
  if (answered === undefined) return undefined;
  const { address, read, write, isEtcdStore } = answered;
  const placement = await resolvePlacement(flags, address);
  const store = {
    read: parseRequestTemplate('--read', read),
    write: parseRequestTemplate('--write', write),
    status: flags.status === undefined ? undefined : parseStatusTemplate(flags.status),
    start,
    nodes: placement.nodes,
    servers,
    // The nodes of a service keep no data, and a running store gets only the faults that a suite names.
    survives:
      placement.nodes > 0 && servers.length === 0 ? guessSurvivedFaults(placement) : undefined,
  };
  const place =
    flags.compose === undefined ? `at ${address}` : `in ${[flags.compose].flat().join(', ')}`;
  if (isEtcdStore) sendText(control, `found etcd ${place}\n`);
  if (placement.lacksLinks === true && placement.nodes > 1 && servers.length === 0)
    sendText(control, SHARED_DATABASE_NOTE);
  return {
    suite: buildStarterSuite(placement, isEtcdStore),
    targetText: isEtcdStore ? undefined : generateTargetFile(store),
    start,
    programs: servers.map(({ target }) => target),
  };
}

export function needsDocker({ compose, cluster }: InitFlags): boolean {
  return compose !== undefined || cluster === 'docker';
}

export async function setUpExistingTarget(target: string, flags: InitFlags): Promise<Setup> {
  const { address, workload, nodes, cluster, compose, services, ports, egress } = flags;
  const unused = (['start', 'uses', 'read', 'write', 'status'] as const).find(
    (name) => name in flags,
  );
  if (unused !== undefined)
    throw conflictError(
      `--target cannot be used with --${unused}`,
      'that option describes a new target file',
    );
  const given = { endpoints: address, nodes, cluster, compose, services, ports, egress };
  const options = Object.fromEntries(
    Object.entries(given).flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])),
  );
  const config = await planSoleWorkload({
    ...DEFAULT_RUN_FLAGS,
    ...options,
    target,
    ...(workload !== undefined && { workload }),
    dryRun: true,
  });
  const isBuiltIn = findInCatalog(splitVersion(target).target) !== undefined;
  const isStarted = config.system.clusterKind.runsLocalPrograms;
  return {
    suite: {
      target,
      name: config.system.target.name,
      ...(workload !== undefined && { workloads: [workload] }),
      options,
      hint: DRAWN_FAULTS_HINT,
    },
    targetText: undefined,
    start: isStarted && isTargetFileSpecifier(target) ? '' : undefined,
    programs:
      isBuiltIn && isStarted
        ? [target]
        : (config.system.target.servers?.list ?? [])
            .map((one) => one.target)
            .filter((one) => !isTargetFileSpecifier(one)),
  };
}

function conflictError(what: string, why: string): Error {
  const fix = 'pass either --target FILE, or the options from which Gong generates a target file';
  return usageError({ code: 'GONG-E387', what, why, fix });
}

interface SetupAnswers extends Record<keyof typeof DEFAULT_PROMPT_ANSWERS, string> {
  readonly isEtcdStore: boolean;
}

/** Takes each setting from its flag, otherwise from a prompt, otherwise from the default. */
async function collectSetupAnswers(
  flags: InitFlags,
  hasEtcdImage: boolean,
  openPrompt: OpenPrompt | undefined,
): Promise<SetupAnswers> {
  using terminal = flags.yes === true ? undefined : openPrompt?.();
  const prompt = async (name: keyof typeof DEFAULT_PROMPT_ANSWERS): Promise<string | undefined> => {
    if (flags[name] !== undefined || terminal === undefined) return flags[name];
    const answer = await terminal.question(
      `${SETUP_PROMPTS[name]} [${DEFAULT_PROMPT_ANSWERS[name]}] `,
    );
    return answer.trim() === '' ? undefined : answer.trim();
  };
  // Gong determines the address of a Compose service, and of a command with {port}.
  const isAssigned = flags.compose !== undefined || flags.start?.includes('{port}') === true;
  const address = isAssigned ? flags.address : await prompt('address');
  // A user who passes these flags has a custom store, so etcd detection is skipped.
  const isKnown = [flags.start, flags.read, flags.write].some((flag) => flag !== undefined);
  if (hasEtcdImage && !isKnown) return { ...DEFAULT_PROMPT_ANSWERS, isEtcdStore: true };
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
