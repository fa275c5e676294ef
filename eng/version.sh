# The version of the sources, and its stamp at the end of a binary (docs/decisions/0085-version-stamp.md). Expects $root.

stamp_bytes=256

# Prints "VERSION COMMIT TIME". The version is 1.2.5+gCOMMIT five commits after eng/VERSION became 1.2. Sources that are not those of
# a commit add a hash, so different contents never share a version.
source_version() (
    cd "$root"
    read -r series <eng/VERSION
    if [ ! -e .git ] || ! commit=$(git rev-parse --verify -q HEAD 2>/dev/null); then
        hash=$(find . -type d \( -name .git -o -name artifacts -o -name bin -o -name obj \) -prune -o -type f -print0 | hash_of_files)
        echo "$series.0+s$hash unknown 1980-01-01T00:00:00Z"
        return
    fi
    version=$series.$(git rev-list --count "$(git log -1 --format=%H -- eng/VERSION)..HEAD")+g${commit:0:8}
    if [ -n "$(git --no-optional-locks status --porcelain)" ]; then
        version+=.dirty$({ git diff --binary HEAD && git ls-files -zo --exclude-standard | hash_of_files; } | sha256sum | cut -c 1-8)
    fi
    echo "$version ${commit:0:8} $(TZ=UTC git log -1 --format=%cd --date=format-local:%Y-%m-%dT%H:%M:%SZ)"
)

# Reads names that end in NUL. Those that are no files, such as nested repositories, count by their name.
hash_of_files() { LC_ALL=C sort -z | { xargs -0 -r sha256sum -- 2>&1 || true; } | sha256sum | cut -c 1-8; }

# nuget_version VERSION: NuGet ignores what follows a plus sign, so a fourth number stands for it.
nuget_version() { echo "${1%%+*}.$((16#$(sha256sum <<<"$1" | cut -c 1-7)))"; }

# stamped_version FILE: prints what source_version printed when the file was stamped. Fails if it has no stamp.
stamped_version() { tail -c $stamp_bytes "$1" | LC_ALL=C sed -n 's/^swarm-version \(.*[^ ]\) *$/\1/p' | grep .; }

# stamp_version FILE: adds or replaces the stamp.
stamp_version() {
    if stamped_version "$1" >/dev/null; then truncate -s -$stamp_bytes "$1"; fi
    printf '\n%-*s\n' $((stamp_bytes - 2)) "swarm-version $(source_version)" >>"$1"
}
