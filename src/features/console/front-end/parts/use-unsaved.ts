import { useEffect } from 'preact/hooks';

/** Makes the browser ask for confirmation before the page is left. */
export function useUnsaved(isUnsaved: boolean): void {
  useEffect(() => {
    const hold = (event: Event): void => event.preventDefault();
    if (isUnsaved) addEventListener('beforeunload', hold);
    return () => removeEventListener('beforeunload', hold);
  }, [isUnsaved]);
}
