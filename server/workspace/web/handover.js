// Passes a file that was dropped on one page to the upload page. Only IndexedDB can keep a File across a navigation.

function withStore(use) {
  return new Promise((resolve, reject) => {
    const opening = indexedDB.open("aergo-upload");
    opening.onupgradeneeded = () => opening.result.createObjectStore("files");
    opening.onerror = () => reject(opening.error);
    opening.onsuccess = () => {
      const transaction = opening.result.transaction("files", "readwrite");
      const request = use(transaction.objectStore("files"));
      transaction.oncomplete = () => resolve(request.result);
      transaction.onabort = () => reject(transaction.error);
    };
  });
}

export const leaveFile = (file) => withStore((store) => store.put(file, "dropped"));

export const takeFile = () =>
  withStore((store) => {
    const request = store.get("dropped");
    store.clear();
    return request;
  });
