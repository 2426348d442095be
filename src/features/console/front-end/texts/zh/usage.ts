import type { usage as english } from '../en/usage.ts';
import { clockTime, count, duration, size } from '../numbers.ts';

export const usage: typeof english = {
  see: '查看数据库的空间占用',
  ancestors: '上级前缀',
  measuredAt: (ms) => `统计时间：${clockTime(ms)}`,
  measureAgain: '重新统计',
  database: (bytes, revision) => `数据库：${size(bytes)}（修订版本 ${count(revision)}）`,
  parts: {
    live: '当前数据',
    history: '历史',
    outside: '此前缀之外',
    free: '空闲',
    overhead: '开销',
  },
  wouldFree: (history, free) =>
    `压缩可在此释放约 ${size(history)}。现在进行碎片整理可回收约 ${size(free)}。`,
  compacting: '生成报告期间有压缩在运行，其删除的记录可能计入开销。',
  byPrefix: '按前缀',
  howToDescend: '选择前缀可查看下一级，选择键可查看其历史。',
  block: (name, live, history) => `${name}\n当前数据：${size(live)}\n历史：${size(history)}`,
  columns: ['前缀或键', '键数', '当前数据', '旧版本数', '历史', '每秒写入'],
  period: (ms, isBeforeAlarm) =>
    `写入速率的统计范围：${isBeforeAlarm ? 'NOSPACE 告警之前的' : '最近'} ${duration(ms)}。`,
  largest: '最大的前缀和键',
  mostHistory: '历史占用最多的键',
};
