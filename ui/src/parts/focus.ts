// When the focused control goes away, the keyboard goes on from where it was. Its container gets the focus, and not a
// neighbor, which a second Enter would press.
export function keepFocusIn(root: HTMLElement): void {
  let path: HTMLElement[] = [];
  root.addEventListener('focusin', (event) => {
    const target = event.target as HTMLElement;
    if (!target.closest('dialog')) {
      path = event.composedPath().filter((one) => one instanceof HTMLElement);
    }
  });
  new MutationObserver(() => {
    if (path.length > 0 && !path[0].isConnected && document.activeElement === document.body) {
      const container = path.find((one) => one.isConnected);
      if (container && !container.hasAttribute('tabindex')) {
        container.tabIndex = -1;
      }
      container?.focus({ preventScroll: true });
    }
  }).observe(root, { childList: true, subtree: true });
}
