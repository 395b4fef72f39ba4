import { defineScenarioTests } from './fixture.ts';
import { selectScenarios } from './selection.ts';

// `npm run acceptance` passes its arguments in this variable.
const args = process.env['GONG_SCENARIOS'] ?? 'all --short';

defineScenarioTests(await selectScenarios(args.split(' ').filter(Boolean)));
