import { expect, test } from 'vitest';
import { nodeId } from '../contracts/names.ts';
import type { NodeStatus } from '../contracts/target.ts';
import type { ClusterFinding } from '../results/cluster-log.ts';
import { type ProbeSample, ProtocolChecker } from './protocol-checks.ts';

const leader = (term: number): NodeStatus => ({ role: 'leader', term });
const follower = (term: number): NodeStatus => ({ role: 'follower', term });

function setUp(isBinding = true) {
  const findings: ClusterFinding[] = [];
  const checker = new ProtocolChecker(isBinding, (finding) => void findings.push(finding));
  let nowNs = 0;
  const probe = (node: string, status?: NodeStatus, change: Partial<ProbeSample> = {}) =>
    checker.observe({
      node: nodeId(node),
      sentNs: ++nowNs,
      receivedNs: ++nowNs,
      status,
      pids: [1, 1],
      ...change,
    });
  const confirm = (node: string, status: NodeStatus) => {
    probe(node, status);
    probe(node, status);
  };
  return { checker, findings, probe, confirm, checks: () => findings.map(({ check }) => check) };
}

test('two confirmed leaders of one term are one violation, with both statuses as evidence', () => {
  const { confirm, findings } = setUp();
  confirm('n1', leader(3));
  confirm('n2', leader(4));
  confirm('n3', leader(3));
  confirm('n3', leader(3));
  expect(findings).toMatchObject([
    {
      check: 'two-leaders',
      severity: 'violation',
      statuses: [
        { node: 'n1', term: 3 },
        { node: 'n3', term: 3 },
      ],
    },
  ]);
});

test('a former leader with a lower term is a violation, or a warning without a declared protocol', () => {
  for (const [isBinding, severity] of [
    [true, 'violation'],
    [false, 'warning'],
  ] as const) {
    const { confirm, findings } = setUp(isBinding);
    confirm('n1', leader(3));
    confirm('n1', follower(2));
    expect(findings).toMatchObject([{ check: 'term-decreased', severity }]);
  }
});

test('a term that a node only followed may be lost in a kill', () => {
  const { confirm, checks } = setUp();
  confirm('n1', leader(2));
  confirm('n1', follower(5));
  confirm('n1', follower(2));
  expect(checks()).toEqual([]);
});

test('a pair of role and term counts only if two consecutive probes of one process agree', () => {
  const { confirm, probe, checks } = setUp();
  confirm('n1', leader(3));
  // The role is from before a step-down, and the term from after it.
  for (const status of [leader(2), leader(3), follower(3), leader(3), undefined, leader(3)])
    probe('n2', status);
  probe('n2', leader(3), { pids: [2, 2] });
  probe('n2', leader(3), { pids: [2, 3] });
  probe('n3', leader(3));
  probe('n3', leader(3), { sentNs: 0 });
  expect(checks()).toEqual([]);
});

test('two endpoints of one member are not two leaders', () => {
  const { confirm, checks } = setUp();
  for (const node of ['n1', 'n2']) confirm(node, { ...leader(3), id: 'a' });
  expect(checks()).toEqual([]);
});

test('a fault that erases state forgets the terms so far, and later terms are checked again', () => {
  const { checker, confirm, checks } = setUp();
  confirm('n1', leader(3));
  {
    using _wipe = checker.suspend([nodeId('n1')]);
    confirm('n1', leader(3));
    confirm('n1', follower(0));
  }
  confirm('n1', follower(0));
  confirm('n2', leader(3));
  expect(checks()).toEqual([]);
  for (const node of ['n1', 'n2']) confirm(node, leader(5));
  expect(checks()).toEqual(['two-leaders']);
});

test('a removed leader may discard its term after the membership change has ended', () => {
  const { checker, confirm, findings } = setUp();
  checker.suspend([nodeId('n4')], true)[Symbol.dispose]();
  confirm('n4', leader(8));
  confirm('n4', follower(0));
  expect(findings).toEqual([]);
});

test('a node must keep its term again once it leads a later term as a voter', () => {
  const { checker, confirm, checks } = setUp();
  const node = nodeId('n4');
  checker.suspend([node], true)[Symbol.dispose]();
  confirm('n4', leader(8));
  checker.observe({ node, sentNs: 4, receivedNs: 4, status: leader(8), pids: [1, 1] }, () => true);
  confirm('n4', follower(0));
  expect(checks()).toEqual(['term-decreased']);
});
