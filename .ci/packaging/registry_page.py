"""Turns a page of the repository into that of a package. A registry has no files that a relative link could lead to."""

import posixpath
import re

# Code comes first, so that nothing inside it is taken for a link.
CODE_OR_RELATIVE_LINK = re.compile(r"```.*?```|`[^`]*`|\[([^\]]*)\]\((?![a-z]+:|#)([^)\s]+)\)", re.DOTALL)


def registry_page(path: str, text: str, address: str | None) -> str:
    """`address` is that of the repository's root. Without it, the text of a link is followed by the path."""

    def replace(match: re.Match[str]) -> str:
        label, link = match.groups()
        if link is None:
            return match[0]
        target = posixpath.normpath(posixpath.join(posixpath.dirname(path), link))
        return f"[{label}]({address}/{target})" if address else f"{label} (`{target}` in the sources)"

    return CODE_OR_RELATIVE_LINK.sub(replace, text)
