import { seedSuite } from '../seeds/seed-suite.ts';

seedSuite(51, 101);
