using System;
using System.IO;
using System.Linq;

namespace Hexad.Life;

/// <summary>The command line.</summary>
internal sealed class Choices
{
    public const string Usage = """
        usage: life [OPTION...]
          --simulated       in the simulator; otherwise on real processes of the program in HEXAD_BINARY, with TLS
          --seed N          of the first life (default: a random one)
          --lives N         how many (default: 1)
          --minutes N       begins lives for that long instead
          --episodes N      of each life (default: 4)
          --operations A,B  draws only these
          --in-order        plays them in that order
          --faults A,B      draws only these, or none
          --managed         the cluster runs itself (default: for each fifth seed, and if a named operation or fault needs it)
          --unfenced        late steps of managers are taken without their checks, which must break a rule
          --group-keys N    the size of a key group that is moved (default: 30)
          --stories FOLDER  gets the story of each life that fails
          --verbose         prints the stories
          --log             in the simulator, also prints what the nodes log
          --twice           in the simulator, plays each life twice and compares
        """;

    private static readonly Fault[] Known = [.. Life.Faults.All, .. FleetFaults.All];

    private readonly bool _isManaged;

    /// <exception cref="FormatException">An argument is wrong.</exception>
    public Choices(string[] arguments)
    {
        for (int at = 0; at < arguments.Length; at++)
        {
            string option = arguments[at];
            switch (option)
            {
                case "--simulated": IsSimulated = true; break;
                case "--seed": Seed = (ulong)Number(); break;
                case "--lives": Lives = Number(); break;
                case "--minutes": (Minutes, Lives) = (Number(), int.MaxValue); break;
                case "--episodes": Episodes = Number(); break;
                case "--operations": Operations = Named(Value(), Operation.Known, static each => each.Name); break;
                case "--faults": Faults = Value() is not "none" and var names ? Named(names, Known, static each => each.Name) : []; break;
                case "--in-order": IsInOrder = true; break;
                case "--managed": _isManaged = true; break;
                case "--unfenced": IsUnfenced = true; break;
                case "--group-keys": GroupKeys = Number(); break;
                case "--stories": Stories = Path.GetFullPath(Value()); break;
                case "--verbose": IsVerbose = true; break;
                case "--log": IsVerbose = ShowsLog = true; break;
                case "--twice": PlaysTwice = true; break;
                default: throw new FormatException(Usage);
            }

            if (option is "--episodes" or "--operations" or "--faults" or "--group-keys") Drawing += $" {option} {arguments[at]}";
            if (option is "--in-order" or "--managed" or "--unfenced") Drawing += $" {option}";

            string Value() => ++at < arguments.Length ? arguments[at] : throw new FormatException($"{option} needs a value.");
            int Number() =>
                int.TryParse(Value(), out int number) && number >= 0 ? number : throw new FormatException($"{option} needs a number.");
        }
    }

    public bool IsSimulated { get; }

    public ulong Seed { get; } = (ulong)Random.Shared.Next(1_000_000_000);

    public int Lives { get; } = 1;

    public int Minutes { get; } = int.MaxValue;

    public int Episodes { get; } = 4;

    public int GroupKeys { get; } = 30;

    public bool IsInOrder { get; }

    public bool IsUnfenced { get; }

    /// <summary>Null unless some are named, like the faults.</summary>
    public Operation[]? Operations { get; }

    public Fault[]? Faults { get; }

    public string? Stories { get; }

    public bool IsVerbose { get; }

    public bool ShowsLog { get; }

    public bool PlaysTwice { get; }

    /// <summary>The options that decide what a seed draws.</summary>
    public string Drawing { get; } = "";

    public bool IsManaged(ulong seed) => _isManaged || Faults?.Intersect(FleetFaults.All).Any() == true
        || (Operations?.Intersect(FleetOperations.Own).Any() ?? (seed % 5 == 0));

    private static T[] Named<T>(string names, T[] all, Func<T, string> nameOf) =>
    [
        .. names.Split(',').Select(name => all.FirstOrDefault(each => nameOf(each) == name)
            ?? throw new FormatException($"{name} is none of {string.Join(", ", all.Select(nameOf))}.")),
    ];
}
