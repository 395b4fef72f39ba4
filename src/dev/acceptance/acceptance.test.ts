import { defineScenarioTests } from './fixture.ts';
import { selectScenarios } from './selection.ts';

// `npm run acceptance` passes its arguments in this variable.
const args = process.env['GONG_SCENARIOS'];
const selection = await selectScenarios((args ?? 'all --short').split(' ').filter(Boolean));

defineScenarioTests(selection, args !== undefined);
