using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Says on all machines that a <see cref="Lockout"/> is unfinished. It is among the secrets, which no client reaches.</summary>
internal static class TheftMark
{
    /// <summary>In place of an address, if the secrets have leaked from no present machine.</summary>
    public const string None = "none";

    public const string Name = "theft";

    public static SecretEntry For(IEnumerable<string> stolen) => new(Name, "", string.Join(' ', stolen.DefaultIfEmpty(None)));

    public static bool IsOn(MachineDirectory machine) => machine.FindSecret(Name) is not null;

    /// <summary>All machines report the mark, and the repeated command also ends the rotations that it has begun.</summary>
    public static List<Finding> WithoutRepetitions(List<Finding> findings, MachineDirectory machine, CommandText commands)
    {
        if (Findings(machine, commands).Concat(findings).FirstOrDefault(static it => it.Code == FindingCode.TheftUnfinished) is not { } one)
            return findings;
        return [one, .. findings.Where(static it => it.Code is not (FindingCode.TheftUnfinished or FindingCode.OldSecretAccepted))];
    }

    public static IEnumerable<Finding> Findings(MachineDirectory machine, CommandText commands)
    {
        if (machine.FindSecret(Name) is not { } mark) yield break;
        string stolen = string.Join(',', mark.Split(' ').Where(JoinToken.IsAddress).DefaultIfEmpty(None));
        yield return Finding.Risk(FindingCode.TheftUnfinished, "", "The change of secrets after a theft is not finished.",
            "The stolen secrets may still give access.",
            "Unless it is still running, repeat it: " + commands.ForMachine("rotate", "--stolen", stolen).If(Precondition.Chosen));
    }
}
