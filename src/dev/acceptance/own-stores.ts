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
/** The options with which `setpriv` runs a command without privileges. */
export const AS_NOBODY: readonly string[] = ['--reuid=65534', '--regid=65534', '--clear-groups'];
/** The Go Raft store is a module without dependencies, so it needs no network and no C compiler. */
export const GO_RAFT_BUILD_ENV: NodeJS.ProcessEnv = {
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

/**
 * Builds the Go Raft store in a directory.
 *
 * @returns the path of the program, which `GO_RAFT_TARGET` expects in `GORAFT_PROGRAM`
 */
export async function buildGoRaftStore(directory: string, id: string): Promise<string> {
  const program = path.resolve(directory, 'goraft');
  const options = { id, command: 'go', cwd: GO_RAFT_DIR, env: GO_RAFT_BUILD_ENV, exit: 0 };
  await startProcess(['build', '-o', program, '.'], options).ended;
  return program;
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
