/** The page of the clients. */
import type { Texts } from '../en.ts';
import { count } from '../numbers.ts';

export const clients: Texts['clients'] = {
  columns: {
    calls: '每秒调用',
    errors: '每秒错误',
    bytes: '每秒字节',
    watchers: '监听数',
    lag: '监听延迟',
    leases: '租约数',
    age: '连接时长',
    connections: '连接数',
    member: '成员',
    address: '地址',
    user: '用户',
    certificate: '证书',
    agent: '用户代理',
    protocol: '协议',
    method: '方法',
  },
  groups: { '': '连接', user: '用户', host: '主机' },
  sortBy: '排序方式',
  groupBy: '分组方式',
  details: '监听与租约',
  sortAgain: '重新排序',
  rows: (n) => `共 ${count(n)} 行。`,
  atLeast: (n) => `至少 ${count(n)} 行。`,
  period: '速率和已关闭的连接按最近一分钟计算。重新排序之前，各行位置不变。',
  showMore: (shown) => `显示 ${count(shown)} 行以后的内容`,
  gone: '已不在列表中',
  notOpen: '此连接已关闭。',
  lastRenewal: '上次续约',
  connections: (open, closed) =>
    [open > 0 && `${count(open)} 个打开`, closed > 0 && `${count(closed)} 个已关闭`]
      .filter(Boolean)
      .join('，'),
  lag: (revisions) => `落后 ${count(revisions)} 个修订版本`,
  notAsked: (member) => `未查询 ${member}：`,
  close: '关闭连接',
  closeTitle: (address) => `关闭来自 ${address} 的连接？`,
  closeMeans: (user, member) =>
    `${user} 在 ${member} 上的调用和监听将会失败。大多数客户端会立即重新连接。`,
  renewedBy: '续约者',
  noRenewer: '自成员启动以来，没有客户端续约过此租约。',
};
