import { defineEngineAgreementTests } from '../testing/agreement-tests.ts';

defineEngineAgreementTests(['stack']);
