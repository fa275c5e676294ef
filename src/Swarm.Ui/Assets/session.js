// The cookie is sent only below a secret path, so the login page learns of a session from the storage of its origin.

export function rememberHome() {
  localStorage.home = new URL(document.baseURI).pathname;
}

// Rejects if the manager does not answer.
export async function hasSession(home) {
  return (await fetch(home + "session", { redirect: "manual" })).ok;
}

export async function logIn(form) {
  const submit = () => {
    form.code.value = location.hash;
    history.replaceState(null, "", "/");
    form.submit();
  };
  addEventListener("hashchange", submit);

  // A refused link must stay on the screen, because the older session may have other rights.
  const hasMessage = document.querySelector("[role=alert]").textContent !== "";
  if (location.hash) {
    submit();
  } else if (!hasMessage && localStorage.home && (await hasSession(localStorage.home))) {
    location.replace(localStorage.home);
  }
}
