import { defineEngineAgreementTests } from '../testing/agreement-tests.ts';

defineEngineAgreementTests(['mutex', 'reentrant-mutex', 'fenced-lock', 'lease-lock']);
