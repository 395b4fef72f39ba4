import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { nemeses } from '../../nemesis/index.ts';
import { CLUSTER_KINDS } from '../plan/cluster-kinds/index.ts';
import {
  describeNemeses,
  formatFaultVariants,
  nemesesAsJson,
  type NemesesJson,
} from './nemeses.ts';

const ENTRY_POINT = path.join(import.meta.dirname, 'gong.mjs');

function gong(...args: readonly string[]) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [ENTRY_POINT, ...args], {
    encoding: 'utf8',
    timeout: 30_000,
  });
  return { status, stdout, stderr };
}

const all = [...nemeses.values()];

describe('gong nemeses', () => {
  test('lists every fault kind, and the shapes and required evidence of a named kind', () => {
    const { status, stdout } = gong('nemeses');
    expect(status).toBe(0);
    expect(stdout).toBe(describeNemeses(all, CLUSTER_KINDS));
    const rowsOf = (text: string) => text.split('\n').map((line) => line.trim().split(/ {2,}/));
    for (const nemesis of all) {
      const { kind, about, shapes } = nemesis;
      expect(
        rowsOf(stdout)
          .find(([name]) => name === kind)
          ?.at(-1),
      ).toBe(about);
      const rows = rowsOf(formatFaultVariants([nemesis], CLUSTER_KINDS));
      for (const { shape, evidence, about: what, nodesMin } of shapes) {
        const owed = evidence.map(({ name }) => name).join(', ');
        const row = [`${kind}:${shape}`, `${nodesMin}+`, owed, what];
        expect(rows).toContainEqual(row);
      }
    }
    const kill = all.filter(({ kind }) => kind === 'kill');
    expect(gong('nemeses', 'kill').stdout).toBe(formatFaultVariants(kill, CLUSTER_KINDS));
    expect(gong('nemeses', 'fire')).toMatchObject({
      status: 64,
      stderr: expect.stringMatching(/^GONG-E063 .*fire.*\n.*partition/),
    });
  });

  test('lists a cluster for a fault kind if the cluster has the required capability', () => {
    const json = nemesesAsJson(all, CLUSTER_KINDS);
    expect(
      Object.fromEntries(json.nemeses.map(({ kind, clusters }) => [kind, clusters])),
    ).toMatchObject({
      // The list has one fault kind per capability.
      partition: ['local', 'docker', 'netns', 'remote', 'bin', 'sim'],
      kill: ['local', 'docker', 'netns', 'remote', 'bin', 'sim'],
      damage: ['local', 'docker', 'netns'],
      disk: ['local', 'docker', 'netns', 'bin'],
      power: ['local', 'docker', 'netns', 'bin'],
      'crash-point': ['local', 'netns', 'bin'],
      clock: ['local', 'docker', 'netns', 'bin'],
      cpu: ['docker'],
      loss: ['docker', 'netns', 'remote', 'bin'],
      duplicate: ['bin'],
      reset: ['local', 'docker', 'netns', 'remote', 'sim'],
      noise: ['local'],
      bandwidth: ['local', 'docker', 'netns', 'remote'],
      rolling: ['local', 'docker', 'netns', 'bin'],
      exec: ['local', 'docker', 'netns', 'endpoints', 'remote', 'bin'],
      membership: ['local', 'docker', 'netns', 'sim'],
      transfer: ['local', 'docker', 'netns', 'sim'],
    });
    const header = describeNemeses(all, CLUSTER_KINDS).split('\n')[0];
    expect(header).toMatch(/LOCAL +DOCKER +NETNS +ENDPOINTS +REMOTE +BIN +SIM/);
    const fewer = describeNemeses(all, new Map([...CLUSTER_KINDS].slice(0, 1)));
    expect(fewer).not.toContain('ENDPOINTS');
  });

  test('--json prints the same fault kinds and shapes as the table', () => {
    const { status, stdout } = gong('nemeses', '--json');
    expect(status).toBe(0);
    const json = JSON.parse(stdout) as NemesesJson;
    expect(json).toEqual(JSON.parse(JSON.stringify(nemesesAsJson(all, CLUSTER_KINDS))));
    expect(json.nemeses.find(({ kind }) => kind === 'exec')).toMatchObject({ takesOwnWord: true });
    const partition = json.nemeses.find(({ kind }) => kind === 'partition');
    expect(partition?.shapes.map(({ shape }) => shape)).toContain('leader-minority');
  });
});

describe('gong run --schedule', () => {
  const kill = { kind: 'kill', shape: 'one', at: '5s', duration: '2s', nodes: ['n2'] };

  function dryRunSchedule(faults: readonly object[], ...args: readonly string[]) {
    const directory = mkdtempSync(path.join(tmpdir(), 'gong-scheduled-'));
    onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
    const file = path.join(directory, 'faults.json');
    writeFileSync(file, JSON.stringify({ schema: 1, faults }));
    return { file, ...gong('run', '--dry-run', '--json', '--schedule', file, ...args) };
  }

  test('a dry run lists the affected nodes, and its JSON output is itself a valid schedule', () => {
    const { status, stdout, stderr, file } = dryRunSchedule([kill]);
    expect(status).toBe(0);
    expect(stderr).toMatch(/kill:one .*n2 .*5\.000 s .*2\.00 s/);
    writeFileSync(file, `\uFEFF${stdout}`, 'utf16le');
    expect(gong('run', '--dry-run', '--json', '--schedule', file).stdout).toBe(stdout);
  });

  test.each<[string, object, readonly string[], string]>([
    ['with --nemesis', kill, ['--nemesis', 'kill'], 'GONG-E121'],
    ['with an invalid time', { ...kill, at: 'soon' }, [], 'GONG-E122'],
    ['with an unknown fault kind', { ...kill, kind: 'flood' }, [], 'GONG-E123'],
    [
      'with a fault that the cluster does not support',
      kill,
      ['--endpoints', 'http://h:1,http://h:2'],
      'GONG-E124',
    ],
    ['with an unknown node', kill, ['--nodes', '1'], 'GONG-E125'],
    ['that is longer than the run', kill, ['--duration', '6s'], 'GONG-E126'],
  ])('a schedule %s is a usage error with a reason and a fix', (_, fault, args, code) => {
    const { status, stderr } = dryRunSchedule([fault], ...args);
    expect(stderr).toContain(code);
    expect(stderr).toMatch(/\n {2}why {3}.+\n {2}fix {3}.+/);
    expect(status).toBe(64);
  });

  test('a schedule with a missing script is rejected', () => {
    const exec = { kind: 'exec', shape: './no-such-script.sh', at: '5s', duration: '2s' };
    expect(dryRunSchedule([exec])).toMatchObject({
      status: 64,
      stderr: expect.stringContaining('GONG-E150') as unknown,
    });
  });
});
