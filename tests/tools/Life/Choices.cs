using System;
using System.IO;
using System.Linq;

namespace Hexad.Life;

/// <summary>The command line.</summary>
internal sealed class Choices
{
    public const string Usage = """
        usage: life [OPTION...]
               life regressions [by-hand | managed | NAME] [OPTION...]   plays the named lives of CI
               life sim ARGUMENT...                                      plays schedules, for scripts/sim
          --simulated       in the simulator; otherwise on real processes of the program in HEXAD_BINARY, with TLS
          --seed N          of the first life (default: a random one)
          --lives N         how many (default: 1)
          --minutes N       begins lives for that long instead
          --jobs N          in the simulator, plays this many at once (default: 1)
          --episodes N      of each life (default: 12)
          --operations A,B  draws only these
          --in-order        plays them in that order
          --faults A,B      draws only these, or none
          --managed         the machines of "hexad init" (default in the simulator: three seeds in four)
          --by-hand         a cluster that is run with "hexad cli --cluster"; a named operation or fault can decide that too
          --shape SHAPE     of a managed cluster: Sharded or SingleShard (default: each for half of the seeds)
          --with FEATURES   None, Standby, Backup or All, besides what the named operations and faults need (default: drawn)
          --only 3,5,5.1    keeps only these episodes and faults of those that are drawn, or none
          --thorough        restores the backup after each episode, and not only after the last
          --plant NAME      puts a fault into Hexad, which must break a rule
          --unfenced        the same as --plant UnfencedManager
          --no-shrink       in the simulator, does not look for the fewest episodes and faults that fail
          --group-keys N    the size of a key group that is moved (default: 30)
          --stories FOLDER  gets the story of each life that fails
          --verbose         prints the stories
          --log             in the simulator, also prints what the nodes log
          --twice           in the simulator, plays each life twice and compares
        """;

    /// <summary>The options that decide what a seed draws.</summary>
    private static readonly string[] DrawingOptions =
    [
        "--simulated", "--episodes", "--operations", "--in-order", "--faults", "--managed", "--by-hand", "--with", "--thorough", "--plant",
        "--unfenced", "--group-keys", "--twice", "--shape",
    ];

    private readonly string[]? _operations, _faults, _parts;
    private readonly Features? _features;
    private readonly Shape? _shape;
    private readonly Plant _plant;
    private readonly int _episodes = 12, _groupKeys = 30;
    private readonly bool _isInOrder, _isThorough;
    private readonly string _drawing = "";

    /// <exception cref="FormatException">An argument is wrong.</exception>
    public Choices(string[] arguments)
    {
        for (int at = 0; at < arguments.Length; at++)
        {
            (string option, int first) = (arguments[at], at);
            switch (option)
            {
                case "--simulated": IsSimulated = true; break;
                case "--seed": Seed = (ulong)Number(); break;
                case "--lives": Lives = Number(); break;
                case "--minutes": (Minutes, Lives) = (Number(), int.MaxValue); break;
                case "--jobs": Jobs = Math.Max(1, Number()); break;
                case "--episodes": _episodes = Number(); break;
                case "--operations": _operations = Value().Split(','); break;
                case "--faults": _faults = List(); break;
                case "--only": _parts = List(); break;
                case "--in-order": _isInOrder = true; break;
                case "--managed": Kinds = [LifeKind.Managed]; break;
                case "--by-hand": Kinds = [LifeKind.ByHand]; break;
                case "--with": _features = Named<Features>(Value()); break;
                case "--shape": (_shape, Kinds) = (Named<Shape>(Value()), [LifeKind.Managed]); break;
                case "--thorough": _isThorough = true; break;
                case "--plant": (_plant, Kinds) = (Named<Plant>(Value()), [LifeKind.Managed]); break;
                case "--unfenced": (_plant, Kinds) = (Plant.UnfencedManager, [LifeKind.Managed]); break;
                case "--no-shrink": Shrinks = false; break;
                case "--group-keys": _groupKeys = Number(); break;
                case "--stories": Stories = Path.GetFullPath(Value()); break;
                case "--verbose": IsVerbose = true; break;
                case "--log": IsVerbose = ShowsLog = true; break;
                case "--twice": PlaysTwice = true; break;
                default: throw new FormatException(Usage);
            }

            if (DrawingOptions.Contains(option)) _drawing += $" {string.Join(' ', arguments[first..(at + 1)])}";

            string[] List() => Value() is not "none" and var names ? names.Split(',') : [];
            string Value() => ++at < arguments.Length ? arguments[at] : throw new FormatException($"{option} needs a value.");
            int Number() =>
                int.TryParse(Value(), out int number) && number >= 0 ? number : throw new FormatException($"{option} needs a number.");
        }

        foreach (string name in _operations ?? []) Kinds = KindsWith(name, static kind => kind.Operations);
        foreach (string name in _faults ?? []) Kinds = KindsWith(name, static kind => kind.Faults);
        if (!IsSimulated) (Kinds, Jobs) = (Kinds[..1], 1);
        Shrinks &= IsSimulated && _parts is null && !IsVerbose;
    }

    public bool IsSimulated { get; }

    public ulong Seed { get; } = (ulong)Random.Shared.Next(1_000_000_000);

    public int Lives { get; } = 1;

    public int Minutes { get; } = int.MaxValue;

    public int Jobs { get; } = 1;

    public bool Shrinks { get; } = true;

    /// <summary>The kinds that can be drawn. Of two, the first gets one seed in four.</summary>
    public LifeKind[] Kinds { get; } = [LifeKind.ByHand, LifeKind.Managed];

    /// <summary>Whether the lives can reach all that their kinds count.</summary>
    public bool DrawsEverything =>
        IsSimulated && _shape is null && _operations is null && _faults is null && _features is null && _parts is null;

    public string? Stories { get; }

    public bool IsVerbose { get; }

    public bool ShowsLog { get; }

    public bool PlaysTwice { get; }

    public LifePlan PlanOf(ulong seed)
    {
        var dice = new Dice(seed);
        LifeKind kind = seed % 4 == 0 ? Kinds[0] : Kinds[^1];
        Features drawn = DrawFeatures(dice), features = _features ?? drawn;
        Operation[]? operations = Rows(kind.Operations, _operations);
        Fault[]? faults = Rows(kind.Faults, _faults);
        foreach (Drawable named in (Drawable[])[.. operations ?? [], .. faults ?? []]) features |= named.Needs;
        operations ??= Array.FindAll(kind.Operations, IsPossible);
        faults ??= Array.FindAll(kind.Faults, IsPossible);
        ulong creationSeed = dice.NextSeed();
        PlannedEpisode[] episodes = [.. Enumerable.Range(1, _episodes).Select(number => DrawEpisode(number, dice, operations, faults))];
        var plan = new LifePlan(seed, kind, features, creationSeed, episodes)
        {
            // The seed modulo 4 has chosen the kind.
            Shape = _shape ?? ((seed + (seed / 4)) % 2 == 0 ? Shape.Sharded : Shape.SingleShard),
            Plant = _plant,
            IsThorough = _isThorough,
            GroupKeys = _groupKeys,
        };
        return plan.Only(part => _parts?.Contains(part) ?? true);

        bool IsPossible(Drawable row) => row.Weight > 0 && features.HasFlag(row.Needs);
    }

    /// <summary>The arguments that play a life of this run again.</summary>
    public string ArgumentsOf(LifePlan plan)
    {
        bool isWhole = _parts is null && plan.Parts.Length == PlanOf(plan.Seed).Parts.Length;
        return $"--seed {plan.Seed}{_drawing}{(isWhole ? "" : $" --only {string.Join(',', plan.Parts.DefaultIfEmpty("none"))}")}";
    }

    // A third of the lives have each feature, and a tenth have both.
    private static Features DrawFeatures(Dice dice) => dice.Below(30) switch
    {
        < 3 => Features.All,
        < 10 => Features.Standby,
        < 17 => Features.Backup,
        _ => Features.None,
    };

    private PlannedEpisode DrawEpisode(int number, Dice dice, Operation[] operations, Fault[] faults)
    {
        Operation operation = _isInOrder ? operations[(number - 1) % operations.Length] : dice.Weighted(operations, WeightOf);
        int faultCount = faults.Length == 0 ? 0 : dice.Of(0, 1, 1, 2, 2, 3);
        Fault[] drawn = [.. Enumerable.Range(0, faultCount).Select(_ => dice.Weighted(faults, WeightOf)).Distinct()];
        return new PlannedEpisode(number, dice.NextSeed(), operation,
            [.. drawn.Select((fault, index) => new PlannedFault($"{number}.{index + 1}", dice.NextSeed(), fault))]);

        static int WeightOf(Drawable row) => Math.Max(1, row.Weight);
    }

    private static T[]? Rows<T>(T[] table, string[]? names) where T : Drawable =>
        names?.Select(name => table.First(row => row.Name == name)).ToArray();

    private LifeKind[] KindsWith(string name, Func<LifeKind, Drawable[]> table) =>
        Array.FindAll(Kinds, kind => table(kind).Any(row => row.Name == name)) is [_, ..] kinds ? kinds
            : throw NoneOf(name, [.. Kinds.SelectMany(table).Select(static row => row.Name).Distinct()]);

    private static T Named<T>(string name) where T : struct, Enum =>
        Enum.GetNames<T>().Contains(name) ? Enum.Parse<T>(name) : throw NoneOf(name, Enum.GetNames<T>());

    private static FormatException NoneOf(string name, string[] names) => new($"{name} is none of {string.Join(", ", names)}.");
}
