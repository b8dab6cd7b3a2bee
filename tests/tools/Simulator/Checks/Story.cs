using System.Text;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Checks;

/// <summary>The faults of a run and their consequences, one line each.</summary>
public sealed class Story(World world)
{
    private readonly StringBuilder _text = new();

    public void Add(string line) => _text.Append($"{world.NowUs / 1e6,9:F3} s  {line}\n");

    public override string ToString() => _text.ToString();
}
