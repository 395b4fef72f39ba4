// Regenerates the corpus entries of planted bugs by searching for each bug and shrinking the
// failure. Run it when a simulator change stops an old schedule from exposing its bug: node
// src/sim/search/testdata/make-corpus.ts [defect …]
import { writeFileSync } from 'node:fs';
import { DEFECTS } from '../../../raft/defects/index.ts';
import { SECOND } from '../../../lib/duration.ts';
import { searchForDefect, toVersionedScenarioJson, shrinkFailingScenario } from '../index.ts';

const FOUND_IN_GONG_VERSION = '0.1.0';
const names = process.argv.slice(2);

for (const defect of names.length > 0 ? names : DEFECTS.keys()) {
  const { found, seeds } = await searchForDefect(defect, { budgetNs: 600 * SECOND });
  if (found === undefined) throw new Error(`${defect} was not found in ${seeds} seeds`);
  const { scenario, result, tried } = await shrinkFailingScenario(found.scenario, found.violation, {
    defect,
  });
  const about = result.violation?.sentence ?? found.violation.sentence;
  const { invariant: finds } = found.violation;
  const entry = {
    schema: 1,
    about,
    foundIn: FOUND_IN_GONG_VERSION,
    defect,
    finds,
    scenario: toVersionedScenarioJson(scenario),
  };
  const path = new URL(`../corpus/${defect}.json`, import.meta.url);
  writeFileSync(path, `${JSON.stringify(entry, null, 2)}\n`);
  process.stdout.write(`${defect}: seed ${found.seed}, ${tried} runs to shrink it: ${about}\n`);
}
