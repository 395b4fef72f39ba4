import { copyFile, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { readCodeBlocks, TUTORIAL_PAGE } from '../../testing/manual.ts';
import { createTempDirectory, runShellScript } from '../gong.ts';
import { requireExit } from '../inconclusive.ts';
import { must, type Scenario } from '../scenario.ts';
import { packTarball } from '../tarball.ts';

export const tutorial: Scenario = {
  name: 'tutorial',
  promise:
    'the tutorial works as printed: the installed tarball finds the race of the service, passes ' +
    'the fixed service, and sets up its nightly run',
  async run({ id, log }) {
    await using directory = await createTempDirectory();
    const home = directory.path;
    const tarball = await packTarball(id);
    await copyFile(tarball, path.join(home, path.basename(tarball)));
    const perform = async (command: string, exit: number): Promise<string> => {
      const { stdout, seconds } = await runShellScript(`exec 2>&1\n${command}\necho $?`, home, id, {
        npm_config_audit: 'false',
      });
      const code = Number(stdout.trimEnd().split('\n').at(-1));
      requireExit(code, exit, `${command} exited with ${code}:\n${stdout}`);
      log(`${seconds.toFixed(0)} s, exit ${code}: ${command}`);
      return stdout;
    };

    let output = '';
    for (const { language, file, text, line } of readCodeBlocks(TUTORIAL_PAGE)) {
      const lines = text.trimEnd().split('\n');
      if (file !== undefined) await writeFile(path.join(home, file), text);
      else if (language === 'diff') await applyDiff(path.join(home, 'service.mjs'), lines);
      else if (language === 'sh') {
        for (const command of lines)
          output = await perform(command, Number(/# exit (\d+)/.exec(command)?.[1] ?? 0));
      } else {
        const missing = lines.filter((sample) => !isPrinted(sample, output));
        must(
          missing.length === 0,
          `the sample at line ${line} has other lines:\n${missing.join('\n')}\nthan\n${output}`,
        );
      }
    }

    const plan = await perform('npx gong nightly --dry-run', 0);
    must(/^also runs: tickets hunt$/m.test(plan), `the suite has no hunt:\n${plan}`);
  },
};

async function applyDiff(file: string, lines: readonly string[]): Promise<void> {
  const joinWithout = (sign: string): string =>
    lines.flatMap((line) => (line.startsWith(sign) ? [] : line.slice(1))).join('\n');
  const text = await readFile(file, 'utf8');
  must(text.includes(joinWithout('+')), `the diff does not apply to ${file}`);
  await writeFile(file, text.replace(joinWithout('+'), joinWithout('-')));
}

const maskNumbers = (line: string): string => line.replaceAll(/\d+/g, '0');

/**
 * Returns whether the output has the line, apart from its numbers. The operations of a diagnosis
 * differ from run to run, so only the labels of its lines count.
 */
function isPrinted(sample: string, output: string): boolean {
  const lines = output.split('\n');
  if (!sample.startsWith(' ') && !sample.endsWith('…'))
    return lines.map(maskNumbers).includes(maskNumbers(sample));
  const label = /^.*?(?=line \d|\d|,|$)/.exec(sample)?.[0].trimEnd() ?? sample;
  return lines.some((line) => line.startsWith(label));
}
