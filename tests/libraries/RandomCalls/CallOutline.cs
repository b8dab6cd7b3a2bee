using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;
using Hexad.Core;

namespace Hexad.RandomCalls;

/// <summary>One random path through the declared syntax of a command: its keywords, and gaps for its values.</summary>
internal sealed class CallOutline
{
    private const int OptionalPercent = 35;
    private readonly SeededRandom _random;

    public CallOutline(CommandRow row, CommandArgument[] syntax, SeededRandom random)
    {
        _random = random;
        Row = row;
        bool grows = row.FullName is "rpush" or "lpush" or "sadd" or "zadd" or "hset" or "pfadd" or "geoadd" or "arset" or "arring";
        Repeats = row.FullName.StartsWith("geosearch") ? 3 + random.Below(2)
            : grows && random.Percent(30) ? 4 + random.Below(9)
            : random.Pick(1, 1, 2, 3);
        foreach (string name in row.FullName.ToUpperInvariant().Split('|')) Items.Add((name, null));
        foreach (CommandArgument argument in syntax) Add(argument);
    }

    public CommandRow Row { get; }

    /// <summary>How often every repeatable argument occurs. It is one number, so that counts such as numkeys are right.</summary>
    public int Repeats { get; }

    /// <summary>Each is a keyword or a gap.</summary>
    public List<(string? Keyword, CommandArgument? Gap)> Items { get; } = [];

    public bool Has(string keyword) => Items.Any(item => item.Keyword == keyword);

    private void Add(CommandArgument argument)
    {
        // GEOSEARCH needs its center, except with a polygon.
        int percent = argument.Name == "from" ? 85 : OptionalPercent;
        if (argument.Flags.HasFlag(ArgumentFlags.Optional) && !_random.Percent(percent)) return;
        int times = argument.Flags.HasFlag(ArgumentFlags.Multiple) ? Repeats : 1;
        for (int i = 0; i < times; i++)
        {
            if (argument.Token is not null && (i == 0 || argument.Flags.HasFlag(ArgumentFlags.MultipleToken)))
                Items.Add((argument.Token, null));
            if (argument.Type == ArgumentType.OneOf) Add(_random.Pick(argument.Parts));
            else if (argument.Type == ArgumentType.Block) argument.Parts.ToList().ForEach(Add);
            else if (argument.Type != ArgumentType.PureToken) Items.Add((null, argument));
        }
    }
}
