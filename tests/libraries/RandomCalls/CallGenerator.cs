// Draws calls of the data commands from a seed. A call follows the declared syntax of its command (CallOutline), and its values come from
// small pools (ArgumentValues), so that calls meet each other's keys, members and stream entries and mostly succeed.
//
// Arguments are strings with one character for each byte (Latin-1). A blocking call waits for one millisecond at most.
using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;
using Hexad.Core;

namespace Hexad.RandomCalls;

/// <summary>An endless, repeatable sequence of valid calls.</summary>
public sealed class CallGenerator
{
    private const int GenericPercent = 10;

    // Commands that build up values are drawn more often, those that wipe them out less often. All others weigh 10.
    private static readonly Dictionary<string, int> Weights = new()
    {
        ["set"] = 40,
        ["setbit"] = 20,
        ["pfadd"] = 30,
        ["rpush"] = 50,
        ["lpush"] = 30,
        ["sadd"] = 60,
        ["zadd"] = 90,
        ["hset"] = 50,
        ["hsetex"] = 30,
        ["geoadd"] = 30,
        ["xadd"] = 70,
        ["xreadgroup"] = 45,
        ["xgroup|create"] = 20,
        ["xgroup|destroy"] = 2,
        ["xgroup|delconsumer"] = 4,
        ["xgroup|setid"] = 5,
        ["xsetid"] = 4,
        ["xcfgset"] = 4,
        ["arset"] = 25,
        ["ardelrange"] = 4,
        ["flushall"] = 1,
        ["flushdb"] = 1,
        ["swapdb"] = 2,
    };

    private readonly SeededRandom _random;
    private readonly CallSettings _settings;
    private readonly ArgumentValues _values;
    private readonly Dictionary<CommandRow, CommandArgument[]> _syntax = [];
    private readonly CommandRow[] _ofFamilies;
    private readonly CommandRow[] _generic;

    public CallGenerator(SeededRandom random, CallSettings settings)
    {
        _random = random;
        _settings = settings;
        _values = new ArgumentValues(random, settings);
        _ofFamilies = Weighted(DataCommands.All.Where(row => settings.Families.Contains(row.Group)));
        _generic = Weighted(DataCommands.All.Where(row => !DataCommands.Families.Contains(row.Group)));
    }

    /// <summary>The keys that calls use, in the databases 0 and 1.</summary>
    public IEnumerable<string> Keys => _values.Keys;

    /// <summary>The serialized values that RESTORE is given. A test may add what DUMP has returned.</summary>
    public IList<string> Payloads => _values.Payloads;

    /// <summary>The next call of any command.</summary>
    public string[] Next() => Next(NextCommand());

    /// <summary>A command, by its weight.</summary>
    public CommandRow NextCommand() => _random.Pick(_random.Percent(GenericPercent) ? _generic : _ofFamilies);

    /// <summary>The next call of one of the <see cref="DataCommands"/>.</summary>
    public string[] Next(CommandRow command)
    {
        if (!_syntax.TryGetValue(command, out CommandArgument[]? syntax)) _syntax[command] = syntax = command.ParseArguments();
        Group family = DataCommands.Families.Contains(command.Group) ? command.Group : _random.Pick(_settings.Families);
        return _values.Fill(new CallOutline(command, syntax, _random), family);
    }

    private static CommandRow[] Weighted(IEnumerable<CommandRow> rows) =>
        [.. rows.SelectMany(row => Enumerable.Repeat(row, Weights.GetValueOrDefault(row.FullName, 10)))];
}
