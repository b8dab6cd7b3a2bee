using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace Hexad.Life;

/// <summary>The command line.</summary>
internal sealed class Choices
{
    public const string Usage = """
        usage: life [OPTION...]
               life regressions [short | long | NAME] [OPTION...]        plays the named lives
               life sim ARGUMENT...                                      plays schedules, for scripts/sim
          --simulated       in the simulator; otherwise on real processes of the program in HEXAD_BINARY, with TLS
          --seed N          of the first life (default: a random one)
          --lives N         how many (default: 1)
          --minutes N       begins lives for that long instead; in the simulator, these are minutes of CPU time
          --jobs N          in the simulator, plays this many at once (default: 1)
          --episodes N      of each life (default: 12)
          --operations A,B  draws only these
          --faults A,B      draws only these, or none
          --play A+F+G,5:B  draws nothing, and plays operation A with faults F and G, and then B as episode 5; or none
          --coverage FILE   keeps count of the played combinations across runs; the least played are drawn first
          --managed         the machines of "hexad create" (default in the simulator: three seeds in four)
          --containers      the containers of "hexad run", under a platform that knows only their readiness
          --by-hand         a cluster that is run with "hexad cli --cluster"; a named operation or fault can decide that too
          --shape SHAPE     Sharded or SingleShard (default: drawn)
          --verb VERB       Create, or CreateAll: commits by all, two copies of shards (default for even seeds, and with --play)
          --with FEATURES   None, Standby, Backup or All, besides what the named operations and faults need (default: drawn)
          --everysec        gives a hand-run cluster "appendfsync everysec" (default: one in four)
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

    /// <summary>The options that the command for repeating a life takes over.</summary>
    private static readonly string[] RepeatedOptions =
        ["--simulated", "--everysec", "--thorough", "--plant", "--unfenced", "--group-keys", "--twice"];

    private readonly string[]? _operations, _faults;
    private readonly NamedEpisode[]? _named;
    private readonly Features? _features;
    private readonly Shape? _shape;
    private readonly SetupVerb? _verb;
    private readonly Plant _plant;
    private readonly int _episodes = 12, _groupKeys = 30;
    private readonly bool _isThorough, _syncsEverySecond;
    private readonly string _repeated = "";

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
                case "--play": _named = NamedEpisode.ParseAll(List()); break;
                case "--coverage": CoverageFile = Path.GetFullPath(Value()); break;
                case "--managed": Kinds = [LifeKind.Managed]; break;
                case "--containers": (Kinds, _verb, _shape) = ([LifeKind.Containers], SetupVerb.Run, Shape.SingleShard); break;
                case "--by-hand": Kinds = [LifeKind.ByHand]; break;
                case "--with": _features = Named<Features>(Value()); break;
                case "--shape": _shape = Named<Shape>(Value()); break;
                case "--verb": (_verb, Kinds) = (Named<SetupVerb>(Value()), [LifeKind.Managed]); break;
                case "--everysec": _syncsEverySecond = true; break;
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

            if (RepeatedOptions.Contains(option)) _repeated += $" {string.Join(' ', arguments[first..(at + 1)])}";

            string[] List() => Value() is not "none" and var names ? names.Split(',') : [];
            string Value() => ++at < arguments.Length ? arguments[at] : throw new FormatException($"{option} needs a value.");
            int Number() =>
                int.TryParse(Value(), out int number) && number >= 0 ? number : throw new FormatException($"{option} needs a number.");
        }

        if (_named is [_, ..])
        {
            _operations = [.. _named.Select(static episode => episode.Operation)];
            _faults = [.. _named.SelectMany(static episode => episode.Faults)];
        }

        foreach (string name in _operations ?? []) Kinds = KindsWith(name, static kind => kind.Operations);
        foreach (string name in _faults ?? []) Kinds = KindsWith(name, static kind => kind.Faults);
        if (!IsSimulated) (Kinds, Jobs) = (Kinds[..1], 1);
        Shrinks &= IsSimulated && !IsVerbose;
        Coverage = Coverage.Load(CoverageFile);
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
        IsSimulated && _shape is null && _verb is null && _operations is null && _faults is null && _features is null && _named is null;

    public Coverage Coverage { get; }

    public string? CoverageFile { get; }

    public string? Stories { get; }

    public bool IsVerbose { get; }

    public bool ShowsLog { get; }

    public bool PlaysTwice { get; }

    /// <summary>Draws the next life, and reserves its episodes in the coverage. So the result also depends on earlier calls.</summary>
    public LifePlan Draw(ulong seed)
    {
        var dice = new Dice(seed);
        LifeKind kind = seed % 4 == 0 ? Kinds[0] : Kinds[^1];
        Combination[] all = CombinationsOf(kind);
        Combination rarest = Coverage.LeastPlayed(all, dice);
        Features features = (_features ?? (DrawFeatures(dice) | rarest.Needs)) | NamedNeeds(kind);
        Combination[] possible = Array.FindAll(all, each => each.Shape == rarest.Shape && features.HasFlag(each.Needs));
        var episodes = new PlannedEpisode[_named?.Length ?? _episodes];
        for (int index = 0; index < episodes.Length; index++)
        {
            episodes[index] = _named?[index].Plan(seed, kind) ?? DrawEpisode(seed, index + 1, possible, dice);
            Coverage.Reserve(kind, rarest.Shape, episodes[index]);
        }

        return new LifePlan(seed, kind, features, episodes)
        {
            Shape = rarest.Shape,
            Verb = _verb ?? (kind == LifeKind.Managed && _named is null && seed % 2 == 1 ? SetupVerb.Create : SetupVerb.CreateAll),
            Plant = _plant,
            IsThorough = _isThorough,
            SyncsEverySecond = _syncsEverySecond,
            GroupKeys = _groupKeys,
        };
    }

    /// <summary>Those that this run can draw.</summary>
    public Combination[] CombinationsOf(LifeKind kind)
    {
        Features allowed = (_features ?? Features.All) | NamedNeeds(kind);
        Shape[] shapes = _shape is { } only ? [only] : Enum.GetValues<Shape>();
        Fault?[] faults = [null, .. Rows(kind.Faults, _faults)];
        IEnumerable<Combination> all =
            from shape in shapes
            from operation in Rows(kind.Operations, _operations)
            from fault in faults
            select new Combination(kind, shape, operation, fault);
        return [.. all.Where(combination => allowed.HasFlag(combination.Needs))];
    }

    /// <summary>The arguments that play a life again. They name all that was drawn.</summary>
    public string ArgumentsOf(LifePlan plan) =>
        $"--seed {plan.Seed}{_repeated} --{(plan.Kind == LifeKind.ByHand ? "by-hand" : plan.Kind.Name)} "
        + (plan.Verb == SetupVerb.Create ? $"--verb {plan.Verb} " : "")
        + $"--shape {plan.Shape} --with {plan.Features} --play {NamedEpisode.TextOf(plan.Episodes)}";

    // Operations that need no feature must meet them too: a third of the lives get each, and a tenth both.
    private static Features DrawFeatures(Dice dice) => dice.Below(30) switch
    {
        < 3 => Features.All,
        < 10 => Features.Standby,
        < 17 => Features.Backup,
        _ => Features.None,
    };

    private PlannedEpisode DrawEpisode(ulong seed, int number, Combination[] possible, Dice dice)
    {
        Combination first = Coverage.LeastPlayed(possible, dice);
        if (first.Fault is null) return PlannedEpisode.Of(seed, number, first.Operation, []);
        Combination[] withFaults = Array.FindAll(possible, each => each.Operation == first.Operation && each.Fault is not null);
        int faultCount = Math.Min(withFaults.Length, dice.Of(1, 1, 2, 2, 3));
        List<Combination> drawn = [first];
        while (drawn.Count < faultCount) drawn.Add(Coverage.LeastPlayed(withFaults.Except(drawn), dice));
        return PlannedEpisode.Of(seed, number, first.Operation, drawn.Select(static each => each.Fault!));
    }

    private Features NamedNeeds(LifeKind kind) => Rows<Drawable>(kind.Operations, _operations ?? [])
        .Concat(Rows(kind.Faults, _faults ?? [])).Aggregate(Features.None, static (needs, row) => needs | row.Needs);

    private static T[] Rows<T>(T[] table, string[]? names) where T : Drawable =>
        Array.FindAll(table, row => names?.Contains(row.Name) ?? row.IsDrawn);

    private LifeKind[] KindsWith(string name, Func<LifeKind, Drawable[]> table) =>
        Array.FindAll(Kinds, kind => table(kind).Any(row => row.Name == name)) is [_, ..] kinds ? kinds
            : throw NoneOf(name, [.. Kinds.SelectMany(table).Select(static row => row.Name).Distinct()]);

    private static T Named<T>(string name) where T : struct, Enum =>
        Enum.GetNames<T>().Contains(name) ? Enum.Parse<T>(name) : throw NoneOf(name, Enum.GetNames<T>());

    private static FormatException NoneOf(string name, string[] names) => new($"{name} is none of {string.Join(", ", names)}.");
}
