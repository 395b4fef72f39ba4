/** Helpers for the scenarios that test the stores in `testdata/stores`. */
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { FaultRecord } from '../../contracts/fault-record.ts';
import { DEBIAN_GOPATH } from '../testing/needs.ts';
import { ROOT, startProcess } from './gong.ts';
import { must } from './scenario.ts';

export const STORES_DIR: string = path.join(ROOT, 'src/dev/acceptance/testdata/stores');
export const HASHICORP_TARGET: string = path.join(STORES_DIR, 'hashicorp/target.ts');
export const GO_RAFT_DIR: string = path.join(STORES_DIR, 'goraft');
export const GO_RAFT_TARGET: string = path.join(GO_RAFT_DIR, 'target.ts');
export const GO_SHARD_DIR: string = path.join(STORES_DIR, 'goshard');
export const GO_SHARD_TARGET: string = path.join(GO_SHARD_DIR, 'target.ts');
export const GO_QUORUM_DIR: string = path.join(STORES_DIR, 'goquorum');
export const GO_QUORUM_TARGET: string = path.join(GO_QUORUM_DIR, 'target.ts');
export const GO_TXN_DIR: string = path.join(STORES_DIR, 'gotxn');
export const GO_TXN_TARGET: string = path.join(GO_TXN_DIR, 'target.ts');
export const GO_ENGINE_TARGET: string = path.join(STORES_DIR, 'goengine/target.ts');
/** The options with which `setpriv` runs a command without privileges. */
export const AS_NOBODY: readonly string[] = ['--reuid=65534', '--regid=65534', '--clear-groups'];
/** The Go stores are modules without dependencies, so they need no network and no C compiler. */
const GO_MODULE_BUILD_ENV: NodeJS.ProcessEnv = {
  GO111MODULE: 'on',
  GOPROXY: 'off',
  GOFLAGS: '-buildvcs=false',
  CGO_ENABLED: '0',
};
export const DEBIAN_GO_BUILD_ENV: NodeJS.ProcessEnv = {
  GOPATH: DEBIAN_GOPATH,
  GO111MODULE: 'off',
  CGO_ENABLED: '0',
};

/** Builds the hashicorp/raft store in a directory: a static program, and a Dockerfile for it. */
export async function buildHashicorpStore(directory: string, id: string): Promise<void> {
  const args = ['build', '-o', 'store', path.join(STORES_DIR, 'hashicorp/main.go')];
  await startProcess(args, { id, command: 'go', cwd: directory, env: DEBIAN_GO_BUILD_ENV, exit: 0 })
    .ended;
  await writeFile(path.join(directory, '.dockerignore'), 'results\n');
  await writeFile(
    path.join(directory, 'Dockerfile'),
    'FROM scratch\nCOPY store /store\nENTRYPOINT ["/store"]\n',
  );
}

/** Runs a `go` command in the directory of a store, and returns its output. */
async function runGo(storeDir: string, args: readonly string[], id: string): Promise<string> {
  const options = { id, command: 'go', cwd: storeDir, env: GO_MODULE_BUILD_ENV, exit: 0 };
  return (await startProcess(args, options).ended).stdout.trim();
}

/** Runs `go vet` and `go test` on a store, and returns the output of the tests. */
export async function testGoStore(storeDir: string, id: string): Promise<string> {
  await runGo(storeDir, ['vet', '.'], id);
  return runGo(storeDir, ['test', '-count=1', '.'], id);
}

async function buildGoStore(storeDir: string, directory: string, id: string): Promise<string> {
  const program = path.resolve(directory, path.basename(storeDir));
  await runGo(storeDir, ['build', '-o', program, '.'], id);
  return program;
}

/**
 * Builds the Go Raft store in a directory.
 *
 * @returns the path of the program, which `GO_RAFT_TARGET` expects in `GORAFT_PROGRAM`
 */
export function buildGoRaftStore(directory: string, id: string): Promise<string> {
  return buildGoStore(GO_RAFT_DIR, directory, id);
}

/** Builds the single-node Go store in a directory, and returns the environment of its target. */
export async function buildGoEngine(directory: string, id: string): Promise<NodeJS.ProcessEnv> {
  return { GOENGINE_PROGRAM: await buildGoStore(path.dirname(GO_ENGINE_TARGET), directory, id) };
}

/**
 * Builds the sharded Go store in a directory.
 *
 * @returns the path of the program, which `GO_SHARD_TARGET` expects in `GOSHARD_PROGRAM`
 */
export function buildGoShardStore(directory: string, id: string): Promise<string> {
  return buildGoStore(GO_SHARD_DIR, directory, id);
}

/**
 * Builds the leaderless Go store in a directory.
 *
 * @returns the path of the program, which `GO_QUORUM_TARGET` expects in `GOQUORUM_PROGRAM`
 */
export function buildGoQuorumStore(directory: string, id: string): Promise<string> {
  return buildGoStore(GO_QUORUM_DIR, directory, id);
}

/**
 * Builds the transactional Go store in a directory.
 *
 * @returns the path of the program, which `GO_TXN_TARGET` expects in `GOTXN_PROGRAM`
 */
export function buildGoTxnStore(directory: string, id: string): Promise<string> {
  return buildGoStore(GO_TXN_DIR, directory, id);
}

/**
 * Checks that a run injected each fault, and describes the run. The run's own sanity checks have
 * verified the evidence of every fault.
 *
 * @param json - the output of `gong run --json`
 * @param specs - the value of `--nemesis`
 */
export function requireInjectedFaults(json: string, specs: string): string {
  const { faults, verdict, gateFailures } = JSON.parse(json);
  const injected = (faults as readonly FaultRecord[])
    .filter(({ outcome }) => outcome === 'injected')
    .map(({ kind, shape }) => `${kind}:${shape}`);
  const missing = specs
    .split(',')
    .filter((spec) => !injected.some((one) => one === spec || one.startsWith(`${spec}:`)));
  must(missing.length === 0, `the run did not inject ${missing.join(', ')}`);
  must(gateFailures.length === 0, JSON.stringify(gateFailures));
  return `${verdict.completed} operations under ${injected.join(', ')}`;
}
