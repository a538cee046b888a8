//! A client of the sidecar: one process, for one run of a protocol.

use base64::prelude::{Engine, BASE64_STANDARD};
use serde_json::{json, Map, Value};
use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::process::{Child, ChildStdout, Command, Stdio};

pub type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;
/// Messages by the name of a member. A liar's can have any bytes.
pub type Messages = BTreeMap<String, Vec<u8>>;

const MAIN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../main.mjs");

struct Process(Child, BufReader<ChildStdout>);

impl Process {
    fn call(&mut self, method: &str, params: Value) -> Result<Value> {
        let request = json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params });
        let input = self.0.stdin.as_mut().ok_or("the sidecar has no input")?;
        input.write_all(format!("{request}\n").as_bytes())?;
        let mut line = String::new();
        self.1.read_line(&mut line)?;
        let mut response: Value = serde_json::from_str(&line).or(Err("the sidecar has ended"))?;
        let error = &response["error"];
        match (error["data"]["code"].as_str(), error["message"].as_str()) {
            (Some(code), Some(message)) => Err(format!("{code}: {message}").into()),
            _ => Ok(response["result"].take()),
        }
    }
}

impl Drop for Process {
    /// `wait` first closes the input, which ends the sidecar.
    fn drop(&mut self) {
        let _ = self.0.wait();
    }
}

pub struct Member {
    pub name: String,
    pub members: Vec<String>,
    process: Process,
    timeout_ms: Value,
}

impl Member {
    /// `settings` are the parameters of `join`. Their `timeoutMs` also applies to each round.
    pub fn join(folder: &str, settings: &Value) -> Result<Self> {
        let mut command = Command::new("node");
        command.args([MAIN, "rpc", &format!("--dir={folder}")]);
        let started = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        let mut child = started.map_err(|error| format!("cannot start node: {error}"))?;
        let output = child.stdout.take().ok_or("the sidecar has no output")?;
        let mut process = Process(child, BufReader::new(output));
        let mut joined = process.call("join", settings.clone())?;
        Ok(Self {
            name: serde_json::from_value(joined["self"].take())?,
            members: serde_json::from_value(joined["members"].take())?,
            process,
            timeout_ms: settings["timeoutMs"].clone(),
        })
    }

    /// Returns the message of every member, this one included.
    pub fn broadcast(&mut self, topic: &str, bytes: &[u8]) -> Result<Messages> {
        self.exchange(topic, "toAll", BASE64_STANDARD.encode(bytes).into(), "all")
    }

    /// Returns what each other member has sent to this one.
    pub fn send_privately(&mut self, topic: &str, messages: &Messages) -> Result<Messages> {
        let encode = |(name, bytes): (&String, _)| (name.clone(), BASE64_STANDARD.encode(bytes).into());
        let to_each: Map<String, Value> = messages.iter().map(encode).collect();
        self.exchange(topic, "toEach", to_each.into(), "mine")
    }

    pub fn close(mut self) -> Result<()> {
        self.process.call("close", json!({})).map(drop)
    }

    fn exchange(&mut self, topic: &str, kind: &str, sent: Value, field: &str) -> Result<Messages> {
        let params = json!({ "topic": topic, kind: sent, "timeoutMs": self.timeout_ms });
        let mut result = self.process.call("exchange", params)?;
        let texts: BTreeMap<String, String> = serde_json::from_value(result[field].take())?;
        let decode = |(name, text)| Ok((name, BASE64_STANDARD.decode(text)?));
        texts.into_iter().map(decode).collect()
    }
}
