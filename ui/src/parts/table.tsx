// Rows by key: updated in place, in the order of need or of a head that was clicked.
import { Component, ComponentChildren, Fragment, h, VNode } from 'preact';
import { nextSorting, Ranked, Sorting, sorted, Steady } from './order';

export interface Column<T> {
  head: string;
  // Sorts by it; without, the head is only a word.
  value?: (row: T) => string | number;
  width?: string;
  // Left out on phones.
  hide?: boolean;
  num?: boolean;
}

interface Props<T> {
  label: string;
  columns: Column<T>[];
  rows: Ranked<T>[];
  // The heads of groups, by number; none where all are alike.
  groups?: string[];
  class?: string;
  cells: (row: T) => ComponentChildren[];
  because?: (row: T) => VNode | null;
  // What else the row shows: it is drawn again when that or the row itself changes.
  stamp: (row: T) => string;
  // The key of the row that is shown beside the table.
  current?: string;
}

const shown_at_first = 200;

interface ItemProps {
  row: unknown;
  stamp: string;
  draw: () => VNode;
}

class Item extends Component<ItemProps> {
  shouldComponentUpdate(next: ItemProps): boolean {
    return next.row !== this.props.row || next.stamp !== this.props.stamp;
  }

  render(): VNode {
    return this.props.draw();
  }
}

const classOf = (column: Column<never>) =>
  [column.hide && 'hide', column.num && 'num'].filter(Boolean).join(' ') || undefined;

export class Table<T> extends Component<Props<T>, { sorting: Sorting; all: boolean }> {
  state = { sorting: null as Sorting, all: false };
  private steady = new Steady();
  private pointer = false;
  private focus = false;

  private sort = (column: number) => {
    this.steady = new Steady();
    this.setState((old) => ({ sorting: nextSorting(old.sorting, column) }));
  };

  private head(): VNode {
    const { columns } = this.props;
    const { sorting } = this.state;
    const way = (at: number) => (sorting?.column !== at ? undefined : sorting.way === 1 ? 'ascending' : 'descending');
    return (
      <thead>
        <tr>
          {columns.map((column, at) => (
            <th scope="col" class={classOf(column as Column<never>)} aria-sort={way(at)}>
              {column.value ? (
                <button type="button" onClick={() => this.sort(at)}>
                  {column.head}
                </button>
              ) : (
                column.head
              )}
            </th>
          ))}
        </tr>
      </thead>
    );
  }

  private item(ranked: Ranked<T>): VNode {
    const { columns, cells, because, stamp } = this.props;
    const current = ranked.key === this.props.current;
    const draw = () => {
      const reason = because?.(ranked.row);
      return (
        <tbody class="item" aria-current={current || undefined}>
          <tr>
            {cells(ranked.row).map((cell, at) => (
              <td class={classOf(columns[at] as Column<never>)}>{cell}</td>
            ))}
          </tr>
          {reason && (
            <tr class="because">
              <td colSpan={columns.length}>{reason}</td>
            </tr>
          )}
        </tbody>
      );
    };
    return <Item key={ranked.key} row={ranked.row} stamp={`${current} ${stamp(ranked.row)}`} draw={draw} />;
  }

  render(): VNode {
    const { label, columns, rows, groups } = this.props;
    const { sorting, all } = this.state;
    const inOrder = sorted(rows, sorting, (row, column) => columns[column].value?.(row) ?? '');
    // A value that changes moves nothing under the hand of whoever reads.
    const arranged = this.steady.arrange(inOrder, this.pointer || this.focus);
    const seen = all ? arranged : arranged.slice(0, shown_at_first);
    const items: VNode[] = [];
    let group = -1;
    for (const ranked of seen) {
      if (groups && !sorting && ranked.group !== group) {
        group = ranked.group;
        items.push(
          <tbody class="group" key={`group ${group}`}>
            <tr>
              <th colSpan={columns.length} scope="rowgroup">
                {groups[group]}
              </th>
            </tr>
          </tbody>,
        );
      }
      items.push(this.item(ranked));
    }
    return (
      <div
        class={`sheet ${this.props.class ?? ''}`}
        onPointerEnter={() => (this.pointer = true)}
        onPointerLeave={() => (this.pointer = false)}
        onFocusIn={() => (this.focus = true)}
        onFocusOut={() => (this.focus = false)}
      >
        <table aria-label={label}>
          <colgroup>
            {columns.map((column) => (
              <col
                class={classOf(column as Column<never>)}
                style={column.width ? { width: column.width } : undefined}
              />
            ))}
          </colgroup>
          {this.head()}
          <Fragment>{items}</Fragment>
        </table>
        {seen.length < arranged.length && (
          <p class="more">
            <button type="button" class="link" onClick={() => this.setState({ all: true })}>
              Show {arranged.length - seen.length} more
            </button>
          </p>
        )}
      </div>
    );
  }
}

// For short tables whose order is given.
export function plain<T>(rows: T[], key: (row: T) => string): Ranked<T>[] {
  return rows.map((row, at) => ({ key: key(row), group: 0, name: String(at).padStart(6, '0'), row }));
}
