import { defineEngineAgreementTests } from '../testing/agreement-tests.ts';

defineEngineAgreementTests(['lagging-register']);
