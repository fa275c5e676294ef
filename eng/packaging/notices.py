"""notices.py ASSETS: prints the licences of all that is in the program. ASSETS is the project.assets.json of its restore."""

import json
import re
import sys
from pathlib import Path
from xml.etree import ElementTree

STANDARD_TEXTS = Path(__file__).parent / "licenses"
PAGE_LIBRARIES = Path(__file__).parent / "../../src/Swarm.Ui/Assets/vendor"
NOTICE = re.compile(r"(licen[sc]e|notice|third-?party-?notices)(\.txt|\.md)?", re.IGNORECASE)
RUNTIME = re.compile(r"Microsoft\.(NETCore\.App\.Runtime\.NativeAOT|AspNetCore\.App\.Runtime)\.")


def linked_packages(assets):
    """Yields NAME/VERSION of the libraries with code for run time, and of the runtime itself."""
    for target in assets["targets"].values():
        for name, library in target.items():
            if library["type"] == "package" and any(not file.endswith("_._") for file in library.get("runtime", {})):
                yield name
    for framework in assets["project"]["frameworks"].values():
        for pack in framework.get("downloadDependencies", []):
            if RUNTIME.match(pack["name"]):
                yield pack["name"] + "/" + pack["version"].strip("[]").split(",")[0]


def nuget_libraries(assets):
    """Yields NAME/VERSION, the folder, the name and the file of the licence, and the owner of each linked package."""
    for package in sorted(set(linked_packages(assets))):
        folder = next(path for path in (Path(cache, package.lower()) for cache in assets["packageFolders"]) if path.is_dir())
        metadata = ElementTree.parse(next(folder.glob("*.nuspec"))).find("{*}metadata")
        licence = metadata.find("{*}license")
        if licence is None:
            sys.exit(f"{package} declares no licence")
        if licence.get("type") == "file":
            name, source = "see below", folder / licence.text.replace("\\", "/")
        else:
            name, source = licence.text, STANDARD_TEXTS / licence.text
        yield package, folder, name, source, metadata.findtext("{*}copyright") or metadata.findtext("{*}authors")


def page_libraries():
    """Yields the same for the npm packages of the web page."""
    for folder in sorted(path for path in PAGE_LIBRARIES.iterdir() if path.is_dir()):
        metadata = json.loads((folder / "package.json").read_text(encoding="utf-8"))
        package, licence = f"{folder.name}/{metadata['version']}", metadata["license"]
        yield package, folder, licence, STANDARD_TEXTS / licence, metadata.get("homepage") or metadata["repository"]


def main():
    assets = json.loads(Path(sys.argv[1]).read_text(encoding="utf-8"))
    texts = {}
    print("Swarm contains the following libraries. The texts of their licences and notices follow the list.\n")
    for package, folder, name, source, owner in [*nuget_libraries(assets), *page_libraries()]:
        files = sorted(path for path in folder.rglob("*") if path.is_file() and NOTICE.fullmatch(path.name))
        if not source.is_file():
            sys.exit(f"{package} has the licence {source.name}: add its text as {source}")
        print(f"{package.replace('/', ' ')} ({name})\n    {owner}")
        for path in dict.fromkeys([source, *files]):
            texts.setdefault(path.read_text(encoding="utf-8-sig", errors="replace").strip(), []).append(package.split("/")[0])
    for text, packages in texts.items():
        print("\n" + "=" * 80, *dict.fromkeys(packages), "=" * 80, "", text, sep="\n")


sys.stdout.reconfigure(encoding="utf-8")
main()
