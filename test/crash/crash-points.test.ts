import { describe } from 'node:test';
import { crashPointTests } from './crash-points.ts';
import { OPERATIONS } from './operations.ts';

describe('crash between any two disk calls', () => crashPointTests(OPERATIONS));
