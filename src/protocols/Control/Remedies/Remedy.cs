using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>
/// What to do about a finding: prose with commands in it. Join the parts with <c>+</c>, since a command in an interpolated string is only
/// prose: <c>"Start it. Otherwise: " + commands.ForCluster("recover", address)</c>.
/// </summary>
public sealed class Remedy
{
    // The prose before each command, and after the last one.
    private readonly string[] _prose;

    private Remedy(string[] prose, AdvisedCommand[] commands) => (_prose, Commands) = (prose, commands);

    /// <summary>In the order of the text.</summary>
    public IReadOnlyList<AdvisedCommand> Commands { get; }

    /// <summary>Prose and the text of commands in turn. The first and the last part are prose, which may be empty.</summary>
    public IEnumerable<string> Parts =>
        Commands.SelectMany((command, index) => (string[])[command.Text, _prose[index + 1]]).Prepend(_prose[0]);

    public string Text => string.Concat(Parts);

    public static implicit operator Remedy(string prose) => new([prose], []);

    public static implicit operator Remedy(AdvisedCommand command) => new(["", ""], [command]);

    public static Remedy operator +(Remedy first, Remedy second) =>
        new([.. first._prose[..^1], first._prose[^1] + second._prose[0], .. second._prose[1..]], [.. first.Commands, .. second.Commands]);

    public static Remedy Join(string separator, IEnumerable<AdvisedCommand> commands)
    {
        AdvisedCommand[] all = [.. commands];
        return new Remedy([.. all.Select((_, index) => index == 0 ? "" : separator), ""], all);
    }

    public bool Advises(string verb) => Commands.Any(command => command.Verb == verb);

    public Remedy WithoutFullStop() => new([.. _prose[..^1], _prose[^1].TrimEnd('.')], [.. Commands]);

    public override string ToString() => Text;
}
