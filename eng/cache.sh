# shellcheck shell=bash
# Keeps finished binaries for all clones of a user. Sourced by eng/build.sh.
# A clone runs its own copy, so the cache can be deleted at any time. A build does not fail for want of the cache.

cache=${XDG_CACHE_HOME:-${HOME-}/.cache}/swarm/builds
cache_mebibytes=${SWARM_BUILD_CACHE_MIB:-2048}

# Root may have kept another user's HOME. It must neither run that user's programs nor leave its own files there.
has_cache() {
    local folder=$cache
    [[ $cache_mebibytes =~ ^(0|[1-9][0-9]{0,8})$ ]] || die "SWARM_BUILD_CACHE_MIB must be a number of mebibytes, not '$cache_mebibytes'"
    until [ -e "$folder" ]; do folder=$(dirname "$folder"); done
    [[ $cache_mebibytes -gt 0 && $cache == /* && $folder != / && -O $folder ]]
}

# fetch_from_cache NAME FOLDER: copies a build. Fails, and leaves no folder, unless all of it has arrived.
fetch_from_cache() {
    has_cache && [ -d "$cache/$1" ] || return 1
    if cp -R --reflink=auto "$cache/$1" "$2" && (cd "$2" && sha256sum --check --strict --status SHA256SUMS && rm SHA256SUMS); then
        touch -c "$cache/$1"
        return 0
    fi
    say "$cache/$1 could not be copied whole, so it is built again"
    rm -rf "$2"
    return 1
}

# keep_in_cache NAME FOLDER
keep_in_cache() {
    has_cache || return 0
    mkdir -p "$cache" && add_to_cache "$@" 8>"$cache/.lock" && return 0
    say "the build is complete, but could not be kept in $cache"
}

add_to_cache() {
    local stage=$cache/.stage
    flock 8 && rm -rf "$stage" "${cache:?}/$1" || return 1
    if cp -R --reflink=auto "$2" "$stage" && (cd "$2" && find . -type f -exec sha256sum {} +) >"$stage/SHA256SUMS"; then
        mv "$stage" "$cache/$1" && trim_cache
    else
        rm -rf "$stage"
        return 1
    fi
}

# Keeps the builds that were used last.
trim_cache() {
    local entry with_entry kibibytes=0
    find "$cache/" -mindepth 1 -maxdepth 1 -type d -printf '%T@ %p\n' | LC_ALL=C sort -rn | while read -r _ entry; do
        with_entry=$((kibibytes + $(du -sk --apparent-size "$entry" | cut -f 1)))
        if [ $with_entry -le $((cache_mebibytes * 1024)) ]; then kibibytes=$with_entry; else rm -rf "$entry"; fi
    done
}
