import { seedSuite } from '../seeds/seed-suite.ts';

seedSuite(151, 201);
