using YamlDotNet.Core;
using YamlDotNet.Core.Tokens;

namespace Swarm.Compose.Tree;

/// <summary>
/// Stays on a comma until the parser has consumed it. YamlDotNet's parser looks ahead twice after the scalar in `{a: &amp;x 1, b: 2}`, and
/// its own scanner then drops the comma.
/// </summary>
internal sealed class SteadyScanner(Scanner scanner) : IScanner
{
    public Mark CurrentPosition => scanner.CurrentPosition;

    public Token? Current => scanner.Current;

    public bool MoveNext() => scanner.MoveNext();

    public bool MoveNextWithoutConsuming() => scanner.Current is FlowEntry || scanner.MoveNextWithoutConsuming();

    public void ConsumeCurrent() => scanner.ConsumeCurrent();
}
