"""A page waits without a time limit for an optional dependency."""

import web


def page() -> str:
    try:
        return "page " + web.call("http://ads/", timeout=0.2 if web.FIXED else None)
    except OSError:
        return "page"


web.server(page).serve_forever()
