import { expect, test } from 'vitest';
import { evidence } from '../../../nemesis/index.ts';
import type { FaultRecord } from '../../contracts/fault-record.ts';
import { runSanityChecks, type SanityCheckInput } from './gates.ts';
import { listApplicableGates, listPassedGates } from './applicable.ts';

const injected: FaultRecord = {
  fault: 1,
  kind: 'kill',
  shape: 'leader',
  effects: [],
  outcome: 'injected',
  victims: [],
  leader: null,
  value: {},
  atNs: 0,
  durationNs: 1e9,
  startedNs: 1e9,
  healedNs: 2e9,
  required: ['election', 'new-process'],
  election: null,
  processes: [],
  victimOperations: { ok: 0, fail: 0, info: 0, servedElsewhere: 0 },
};

const input = (okCount: number, faults: readonly FaultRecord[]): SanityCheckInput => ({
  evidence,
  functions: ['read', 'cas'],
  okCount: () => okCount,
  lastError: () => undefined,
  unappliedCount: (f) => (f === 'cas' ? okCount : 0),
  contention: { overlaps: 0, readsOfOthers: 0 },
  faults,
  promises: [],
  electionTimeoutNsMax: 2e9,
  finalAnswers: [{ node: 'n1', reads: 3, ok: 0, error: 'no answer' }] as unknown as NonNullable<
    SanityCheckInput['finalAnswers']
  >,
});

const cut: FaultRecord = {
  ...injected,
  fault: 2,
  kind: 'partition',
  required: ['cut-off-side'],
  otherOperations: 0,
};
const unresolved: FaultRecord = {
  fault: 3,
  kind: 'kill',
  shape: 'leader',
  effects: [],
  outcome: 'unresolved',
  waitedNs: 1e9,
};
const phases: SanityCheckInput['phases'] = {
  okCount: () => 0,
  lengthNs: () => 10e9,
  recoveryNs: 1e9,
  nodes: 3,
};

test('every failed gate is among the gates that apply to the run', () => {
  for (const okCount of [0, 3, 100_000]) {
    const gateInput = { ...input(okCount, [injected, cut, unresolved]), phases };
    const names = listApplicableGates(gateInput).flatMap((gate) => gate.names);
    const failed = runSanityChecks(gateInput).map(({ gate }) => gate);
    expect(failed.length).toBeGreaterThan(3);
    expect(failed).toContain('fault-3-both-sides');
    expect(failed).toContain('fault-4-injected');
    expect(failed.filter((gate) => !names.includes(gate))).toEqual([]);
  }
});

test('too few operations in one phase of the run fail a gate', () => {
  const failed = runSanityChecks({ ...input(100_000, []), phases }).map(({ gate }) => gate);
  expect(failed).toContain('enough-read-steady');
});

test('a gate that was checked and did not fail is reported as passed', () => {
  const gateInput = input(100, [injected]);
  const failures = runSanityChecks(gateInput);
  const failed = failures.map(({ gate }) => gate);
  expect(failed).toEqual(expect.arrayContaining(['applied-cas', 'overlap', 'final-reads']));
  expect(listPassedGates(gateInput, failures)).toEqual([
    'enough-read',
    'enough-cas',
    'fault-2-injected',
  ]);
});

test('the gate of an operation type does not pass if a single phase had too few such operations', () => {
  const failures = [{ gate: 'enough-read-recovery', sentence: 'too few' }];
  const passed = listPassedGates(input(100, []), failures);
  expect(passed).not.toContain('enough-read');
  expect(passed).toContain('enough-cas');
});
