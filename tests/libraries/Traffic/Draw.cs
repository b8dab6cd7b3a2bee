using System;
using Hexad.Core;
using Hexad.Histories;

namespace Hexad.Traffic;

/// <summary>The random choices of one client.</summary>
internal sealed class Draw(Workload workload, ulong seed)
{
    private const int Favor = 5, MediumBytes = 100;
    private readonly SeededRandom _dice = new(seed);

    /// <summary>A timeout for a command that blocks. It is never 0, which would mean for ever.</summary>
    public long BlockMs() => 1 + Below(workload.Options.TimeoutUs / 3000);

    public long Below(long bound) => bound <= 1 ? 0 : _dice.Below(bound);

    public bool OneIn(int count) => Below(count) == 0;

    public bool Has(LoadFeatures feature) => (workload.Options.Features & feature) != 0;

    /// <summary>0 for a feature that is off, more than 1 for one that is favored.</summary>
    public int Weight(LoadFeatures feature) => !Has(feature) ? 0 : (workload.Options.Favored & feature) != 0 ? Favor : 1;

    /// <summary>Whether to use a feature now, with odds of its weight against <paramref name="odds"/>.</summary>
    public bool Uses(LoadFeatures feature, int odds) => Below(Weight(feature) + odds) >= odds;

    /// <summary>The value of an element. A few are too long for the compact encodings.</summary>
    public string Element(long id) => Values.Encode(id, OneIn(40) ? MediumBytes : 0);

    /// <summary>The value of a string.</summary>
    public string Value(long id)
    {
        if (!Uses(LoadFeatures.LargeValues, odds: 30)) return Element(id);
        workload.Count(LoadEvent.LargeValue);
        return Values.Encode(id, workload.Options.LargeBytes - (int)Below(workload.Options.LargeBytes / 2));
    }

    /// <summary>Makes a call of commands that have to be atomic. Several need a transaction if the load has no scripts.</summary>
    public Call Atomic(Access[] accesses, string[][] commands, Action<Reply[]> decode)
    {
        int transactions = Weight(LoadFeatures.Transactions), scripts = Weight(LoadFeatures.Scripts);
        long choice = Below(scripts + transactions + (commands.Length == 1 ? 6 : 0));
        var call = new Call(Envelope.Transaction, accesses, commands, decode);
        if (workload.EndlessSteps > 0 && commands.Length > 1 && accesses[0].IsWrite)
        {
            (int steps, workload.EndlessSteps) = (workload.EndlessSteps, 0);
            return call with { Script = ScriptAmong(commands.Length) with { Steps = steps } };
        }

        if (workload.UncheckedSteps > 0 && !Array.Exists(accesses, static access => access.IsWrite))
        {
            var script = new Script(0, commands.Length) { Steps = workload.UncheckedSteps, HidesKeys = true };
            return call with { Envelope = Envelope.Script, Script = script };
        }

        if (choice < scripts) return call with { Envelope = Envelope.Script, Script = ScriptOf(0, commands.Length) };
        if (commands.Length == 1 && choice >= scripts + transactions) return call with { Envelope = Envelope.Plain };
        return Uses(LoadFeatures.Scripts, odds: 3) ? call with { Script = ScriptAmong(commands.Length) } : call;
    }

    private Script ScriptAmong(int commandCount) => ScriptOf((int)Below(commandCount), 1);

    private Script ScriptOf(int first, int count) => new(first, count)
    {
        Steps = OneIn(4) ? (int)Below(workload.Options.ScriptSteps) : 0,
        LoopAt = (int)Below(count + 1),
        HidesKeys = OneIn(3),
    };
}
