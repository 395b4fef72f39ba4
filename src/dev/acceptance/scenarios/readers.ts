import { compareReadersOnSeeds } from '../../../analysis/histories/testing/compare-readers.ts';
import { must, type Scenario } from '../scenario.ts';

export const readers: Scenario = {
  name: 'readers',
  promise: 'fast and general readers return the same operations for a history in any spelling',
  nightlyOnly: 'the property test of the readers makes the same check',
  async run({ isShort, log }) {
    const count = isShort ? 300 : 100_000;
    const paths = await compareReadersOnSeeds('acceptance', count);
    log(`${count} random histories in random spellings: ${JSON.stringify(paths)}`);
    must(
      Math.min(paths.objects, paths.fast, paths.declined) > count / 20,
      'a path was rarely taken',
    );
  },
};
