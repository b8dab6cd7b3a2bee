using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Histories.Tests;

/// <summary>
/// Builds a history from text. Operations are separated by '|', and each is "FROM-TO ACCESS…" in milliseconds. An access is "w7" (write),
/// "w" (add one) or "r", with "=" and a result if it has one: a size, the value found in a register, or "[1,2]". "b:" before it selects a
/// second key. The operation ends with "?" if its outcome is unknown, "!" if it was refused, and "*" if it is marked for an excuse.
/// </summary>
internal static class Notation
{
    public const long TimeToLiveMs = 100;

    public static History Parse(KeyModel model, string text)
    {
        var history = new History();
        Append(history, [new Key("a", model), new Key("b", model)], text);
        return history;
    }

    public static void Append(History history, IReadOnlyList<Key> keys, string text)
    {
        foreach (string[] words in text.Split('|').Select(static part => part.Split(' ', StringSplitOptions.RemoveEmptyEntries)))
        {
            long[] timesUs = Array.ConvertAll(words[0].Split('-'), static time => long.Parse(time) * 1000);
            var operation = new Operation([.. words[1..].Where(static word => word is not ("?" or "!" or "*")).Select(word =>
                word.StartsWith("b:") ? ParseAccess(keys[1], word[2..]) : ParseAccess(keys[0], word))]);
            history.Invoke(operation, timesUs[0]);
            if (words[^1] == "?") history.Abandon(operation, timesUs[1]);
            else if (words[^1] == "!") history.Refuse(operation, timesUs[1]);
            else history.Acknowledge(operation, timesUs[1], words[^1] == "*" ? "*" : null);
        }
    }

    /// <summary>Judges a history in which a fault covers the marked operations.</summary>
    public static Judgment Judge(History history, Promise promise, Fault fault = Fault.Failover)
    {
        var checker = new Checker(history, promise);
        checker.Add(new Excuse(fault, "the marked operations", static operation => operation.Mark is not null));
        return checker.Judge();
    }

    private static Access ParseAccess(Key key, string word)
    {
        string[] parts = word.Split('=');
        long id = parts[0].Length > 1 ? long.Parse(parts[0][1..]) : 0;
        Access access = word[0] == 'r' ? Access.Read(key) : Access.Write(key, id, key.Model == KeyModel.Expiring ? TimeToLiveMs * 1000 : 0);
        if (parts is not [_, string result]) return access;
        if (result[0] == '[')
            access.Elements = Array.ConvertAll(result[1..^1].Split(',', StringSplitOptions.RemoveEmptyEntries), long.Parse);
        else if (key.Model is KeyModel.Register or KeyModel.Expiring) access.Found = long.Parse(result);
        else access.Size = long.Parse(result);
        return access;
    }
}
