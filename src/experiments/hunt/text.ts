import { EXIT } from '../../lib/exit-codes.ts';
import { plural } from '../../lib/text.ts';
import { MEASUREMENT_RUNS, type Reproduction } from './reproduce.ts';
import type { HuntResult, TrialCounts } from './result.ts';
import type { Trial } from './trial.ts';

export function describeTrialLoad({ options: { workload, readMode, sessions } }: Trial): string {
  return `${workload}/${readMode}${sessions === true ? '/sessions' : ''}`;
}

export function describeHuntOutcome({ findings, exit, excused }: HuntResult): string {
  if (findings.length > 0) return plural(findings.length, 'finding');
  if (exit === EXIT.pass) return excused.length > 0 ? 'only excused violations' : 'nothing found';
  return exit === EXIT.provedNothing ? 'proved nothing' : 'ended early';
}

export function describeTrialCounts({ passed, failed, inconclusive }: TrialCounts): string {
  const total = plural(passed + failed + inconclusive, 'trial');
  return `${total} (${passed} passed, ${failed} failed, ${inconclusive} inconclusive)`;
}

export function describeReproduction({ runs, failed, passesToConfirm }: Reproduction): string {
  const hint =
    runs < MEASUREMENT_RUNS ? ' (a longer --shrink-budget would measure the rate better)' : '';
  if (runs === 0) return `not measured${hint}`;
  return passesToConfirm === null
    ? `failed 0 of ${runs}, so passing replays would not confirm a fix${hint}`
    : `failed ${failed} of ${runs}; ${passesToConfirm} passes in a row would confirm a fix with 95 % confidence${hint}`;
}
