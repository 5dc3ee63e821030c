"""Writes and reads documents for Gauntlet: one request on each line of stdin, one response on each line of stdout."""

import json
import os
import sys

from pymongo import MongoClient
from pymongo.errors import PyMongoError

# The driver connects at the first operation, and gives up on each after five seconds.
client = MongoClient(os.environ["MONGODB_URI"], timeoutMS=5000, readConcernLevel="linearizable")
documents = client.gauntlet.documents


def write(request):
    documents.insert_one({"_id": request["key"], "value": request["value"]})
    return {"outcome": "ok"}


def read(request):
    document = documents.find_one({"_id": request["key"]})
    return {"outcome": "ok", "value": document["value"] if document else None}


for line in sys.stdin:
    request = json.loads(line)
    try:
        response = {"write": write, "read": read}[request["op"]](request)
    except PyMongoError as error:
        # A write that ends with an error may be stored all the same.
        response = {"outcome": "unknown", "error": str(error)}
    print(json.dumps({"id": request["id"], **response}), flush=True)
