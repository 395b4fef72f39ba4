import type { ReadModeResult } from '../../../experiments/stale/read-modes.ts';
import { gong, temporary } from '../gong.ts';
import { must, type Scenario } from '../scenario.ts';

const ROUNDS = 5;

/** What old reads save, and what fresh ones cost. */
export const readModes: Scenario = {
  name: 'read-modes',
  promise:
    'one table compares all read modes: only the mode stale answers stale reads, and a leader with a lease is faster',
  async run({ isShort, id, say }) {
    await using results = await temporary();
    const args = 'stale --read-modes all --nodes 5 --nemesis partition:leader-minority --json';
    const { code, stdout, stderr } = await gong(
      [...args.split(' '), '--duration', isShort ? '12s' : '20s', '--results-dir', results.path],
      { id },
    );
    must(code === 0, `ended with ${code}\n${stderr}`);
    const document = JSON.parse(stdout) as { readonly readModes: readonly ReadModeResult[] };
    for (const { readMode, reads, stale, staleMaxNs, readP50Ns } of document.readModes) {
      say(
        `${readMode}: ${stale} of ${reads} reads stale, by ${staleMaxNs} ns; p50 ${readP50Ns} ns`,
      );
      must(reads > 0, `no read was measured in the mode ${readMode}`);
      must(stale > 0 === (readMode === 'stale'), `${stale} stale reads in the mode ${readMode}`);
    }
    must(document.readModes.length === 3, 'not every mode was run');
    if (!isShort) await compareAtLeader(id, results.path, say);
  },
};

/** Both modes in turns, so that what else the machine does hits them alike. */
async function compareAtLeader(
  id: string,
  results: string,
  say: (text: string) => void,
): Promise<void> {
  const args =
    'stale --read-modes linearizable,lease --read-from leader --nodes 5 --nemesis none --duration 4s --json';
  const rounds: (readonly number[])[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const { code, stdout, stderr } = await gong([...args.split(' '), '--results-dir', results], {
      id,
    });
    must(code === 0, `ended with ${code}\n${stderr}`);
    const document = JSON.parse(stdout) as { readonly readModes: readonly ReadModeResult[] };
    rounds.push(document.readModes.map(({ readP50Ns }) => readP50Ns ?? NaN));
  }
  const [linearizable = NaN, lease = NaN] = [0, 1].map((mode) =>
    median(rounds.map((round) => round[mode] ?? NaN)),
  );
  say(
    `reads at the leader, medians of ${ROUNDS} rounds: linearizable ${linearizable} ns, lease ${lease} ns`,
  );
  must(lease < linearizable, 'reads by a lease were not faster');
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? NaN;
}
