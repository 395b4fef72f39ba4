import path from 'node:path';
import type { NightResult } from '../../../experiments/nightly/result.ts';
import { gong, ROOT, temporary } from '../gong.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

const ALWAYS_VALID = path.join(ROOT, 'src/dev/acceptance/testdata/always-valid.mjs');

const SOUND_NIGHTS = 20;

/** A night whose judge sees nothing looks green, but for the bugs that were planted. */
export const blindNight: Scenario = {
  name: 'blind-night',
  promise:
    'a night whose verdicts are all forced to pass ends with 5: it missed its planted bugs; others say what share of ' +
    'them they find',
  async run(context) {
    const { isShort, id, say } = context;
    await using results = await temporary();
    const words = ['nightly', '--budget', isShort ? '50s' : '3m', '--json'];
    const { code, stdout, stderr } = await gong([...words, '--results-dir', results.path], {
      id,
      env: { NODE_OPTIONS: `--import=${ALWAYS_VALID}` },
    });
    must(code === 5, `ended with ${code}\n${stderr}`);
    const { controls, findings, blind } = JSON.parse(stdout) as NightResult;
    must(findings.length === 0 && controls.planted > 0, 'nothing was planted, or something found');
    say(`found ${controls.found} of ${controls.planted} planted bugs: ${blind}`);
    if (!isShort) await soundNights(context);
  },
};

/** Short nights on the reference node, each of which goes on from the last. */
async function soundNights({ id, say }: ScenarioContext): Promise<void> {
  await using results = await temporary();
  for (let night = 1; night <= SOUND_NIGHTS; night++) {
    const words = ['nightly', '--budget', '50s', '--results-dir', results.path];
    const { code, stdout, stderr } = await gong(words, { id });
    must(code === 0, `night ${night} ended with ${code}\n${stdout}${stderr}`);
    const power = stdout.split('\n').find((line) => line.includes('with 95 % confidence'));
    must(power !== undefined, `it does not say what it would have seen\n${stdout}`);
    say(`night ${night}: ${power}`);
  }
}
